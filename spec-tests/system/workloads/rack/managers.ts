import { APPLICATIONS, INTERVAL_S, NAMES, type Name } from './applications.js';
import { OUTSIDE_HOST, PASSWORD, type Rack } from './rack.js';

/** Of the power switch and the witness. */
export const OUTSIDE_ADDRESS = `10.77.0.${OUTSIDE_HOST}`;
/** An evicted node would reboot this machine. systemd-nspawn makes that file read-only, and no daemon starts unless it has. */
const NO_REBOOT = '[Service]\nExecStartPre=/usr/bin/test ! -w /proc/sysrq-trigger\n';

export interface Manager {
  readonly name: string;
  /** The quorum device that two nodes get, and the unit with which it stops. */
  readonly device: string;
  readonly deviceUnit: string;
  /** A command that succeeds when the node counts three votes. */
  readonly hasAllVotes: string;
  /** Starts a cluster with fencing and the applications, also at boot. */
  setUp(rack: Rack): Promise<void>;
  /** A command that ends the pauses after failed starts, in which a move is refused. */
  readonly clearsFailures?: string;
  move(name: Name, host: number): string;
}

export const AMF: Manager = {
  name: 'AMF',
  device: 'corosync-qdevice',
  deviceUnit: 'corosync-qdevice',
  hasAllVotes: "chorale status | grep '3 of 3 votes'",
  // It is refused for an application without a failure.
  clearsFailures: NAMES.map((name) => `chorale amf repaired ${name} || true`).join('; '),
  move: (name, host) => `chorale amf move ${name} n${host}`,
  async setUp(rack) {
    const { hosts, ids } = rack;
    const init = 'chorale init shop --link 10.77.0.1 --set totem.host_timeout=4000 --set system.sched_rr=no';
    const joins = (await hosts.exec(1, init)).match(/chorale join .*/g)!;
    for (const host of ids.slice(1)) await hosts.exec(host, joins[host - 2]!);
    if (ids.length === 2) {
      const device = `device {,model: net,votes: 1,net {,host: ${OUTSIDE_ADDRESS},algorithm: ffsplit,tls: off,},}`;
      const edit = `sed -i '/provider: corosync_votequorum/a ${device.replaceAll(',', '\\n')}' /etc/corosync/corosync.conf`;
      await hosts.exec(1, `${edit} && chorale config push`);
      await rack.onAll('systemctl enable --now corosync-qdevice');
    }
    const plugs = ids.map((host) => `--plug n${host}=${host}`).join(' ');
    await hosts.exec(
      1,
      `chorale fence add pdu fence_apc ip=${OUTSIDE_ADDRESS} username=admin --password-file pdu.txt ${plugs}`,
    );
    for (const name of NAMES) {
      const { address, agents } = APPLICATIONS[name];
      const stack = [`ocf:heartbeat:IPaddr2 ip=${address} cidr_netmask=24`, ...agents];
      await hosts.exec(
        1,
        `chorale amf add ${name} ${stack.map((one) => `${one} op monitor interval=${INTERVAL_S}s`).join(' ')}`,
      );
    }
  },
};

/** A cluster.conf cannot describe corosync-qdevice. Its quorum device is a disk. */
export const RESOURCE_MANAGER: Manager = {
  name: 'the resource manager',
  device: 'qdisk',
  deviceUnit: 'choraled',
  hasAllVotes: "chorale cman status | grep -i 'total votes:* *3'",
  move: (name, host) => `chorale rgmanager relocate ${name} n${host}`,
  async setUp(rack) {
    const { hosts, ids } = rack;
    for (const host of ids) {
      await hosts.write(host, '/etc/default/choraled', 'CHORALED_OPTIONS=-c /etc/corosync/cluster.conf\n');
      await hosts.write(host, '/etc/corosync/cluster.conf', clusterConf(ids));
      await hosts.exec(host, 'mkdir -p /etc/systemd/system/choraled.service.d');
      await hosts.write(host, '/etc/systemd/system/choraled.service.d/no-reboot.conf', NO_REBOOT);
    }
    if (ids.length === 2) await hosts.exec(1, 'truncate -s 1M /srv/qdisk && chorale qdisk make /srv/qdisk shop');
    await rack.onAll('systemctl daemon-reload && systemctl enable --now choraled');
  },
};

function clusterConf(ids: readonly number[]): string {
  const check = `<action name="status" depth="*" interval="${INTERVAL_S}"/>`;
  const resourceOf = (agent: string): string =>
    agent.startsWith('ocf:')
      ? `<ocf name="web" agent="${agent}">${check}</ocf>`
      : `<systemd name="${agent.split(':')[1]}">${check}</systemd>`;
  const serviceOf = (name: Name): string => `<service name="${name}" fence_on_stop_failure="1">
    <ip address="${APPLICATIONS[name].address}/24">${check}</ip>${APPLICATIONS[name].agents.map(resourceOf).join('')}</service>`;
  const nodeOf = (id: number): string => `<clusternode name="n${id}" nodeid="${id}">
    <fence><method name="power"><device name="pdu" plug="${id}"/></method></fence></clusternode>`;
  return `<cluster name="shop" config_version="1">
  <cman transport="udpu" expected_votes="3"/><system sched_rr="no"/>
  ${ids.length === 2 ? '<quorumd device="/srv/qdisk" votes="1" reboot="0"/>' : ''}
  <service name="chorale/fence"/><service name="chorale/rgmanager"/>
  <clusternodes>${ids.map(nodeOf).join('')}</clusternodes>
  <fencedevices><fencedevice name="pdu" agent="fence_apc" ip="${OUTSIDE_ADDRESS}" username="admin" password="${PASSWORD}"/></fencedevices>
  <rm status_poll_interval="1">${NAMES.map(serviceOf).join('')}</rm>
</cluster>\n`;
}
