// @needs root /usr/lib/ocf/resource.d/heartbeat
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { DebianHosts } from '../install/debian-hosts.js';

const IDS = [1, 2, 3];
const ADDRESS = '10.77.0.100';
/** The default with `"fencing": false`: the advised stop timeout of a systemd unit. */
const TAKEOVER_DELAY_MS = 100_000;
const UNIT = '[Service]\nExecStart=/bin/sleep infinity\n';
const FENCE_AGENT = '#!/bin/sh\ncat >/dev/null\n[ ! -e /run/broken ]\n';
const SCRIPT = `#!/bin/sh
case $1 in
  start) setsid sleep infinity >/dev/null 2>&1 & echo $! >/run/job.pid ;;
  status) kill -0 $(cat /run/job.pid) || exit 3 ;;
  stop) [ ! -e /run/job.pid ] || { sleep $(cat /run/stop-seconds || echo 0); kill $(cat /run/job.pid); rm /run/job.pid; } ;;
esac
`;
const JOB = `<service name="job" domain="front">
  <fs name="scratch" device="tmpfs" fstype="tmpfs" mountpoint="/srv"/><script name="job" file="/usr/local/bin/job"/>
</service>`;
/** The example, with the laboratory's addresses, and stand-ins for nginx and the power switch. */
const CLUSTER_CONF = readFileSync(new URL('../../../examples/floating-address/cluster.conf', import.meta.url), 'utf8')
  .replaceAll('192.0.2', '10.77.0')
  .replace('nginx.service', 'web.service')
  .replace('fence_apc_snmp', '/usr/local/bin/fence_test')
  .replace('<cman ', '<system sched_rr="no"/><fence_daemon clean_start="1"/><cman ');
/** The example has no key, and its transport has no encryption. */
const TRUSTED_CONF = CLUSTER_CONF.replace('<cman ', '<totem secauth="off"/><cman ');
const COMPONENTS = {
  address: { agent: 'ocf:heartbeat:IPaddr2', parameters: { ip: ADDRESS, cidr_netmask: 24 } },
  web: { agent: 'systemd:web', level: 1, monitorInterval: 3_600_000 },
};
const AMF_JSON = JSON.stringify({
  applications: { shop: { nodes: ['n1', 'n2'], fencing: false, components: COMPONENTS } },
});

describe("Debian's resource agents under the shipped systemd unit", function () {
  this.timeout(600_000);
  needsLab(this);
  const hosts = new DebianHosts(IDS);
  const onAll = (line: string) => Promise.all(IDS.map((host) => hosts.exec(host, line)));
  const WEB = `echo $(ip -o address | grep -c ${ADDRESS}) $(systemctl is-active web)`;
  const runsWeb = (host: number): Promise<void> => hosts.untilShown(host, WEB, '1 active');

  async function startWith(text: string): Promise<void> {
    await onAll('systemctl stop choraled');
    for (const host of IDS) await hosts.write(host, '/etc/corosync/cluster.conf', text);
    await onAll('systemctl start choraled');
  }

  before(async () => {
    await hosts.start();
    for (const host of IDS) {
      await hosts.exec(host, 'dpkg --force-depends --no-triggers --install /mnt/chorale_*.deb');
      await hosts.write(host, '/etc/default/choraled', 'CHORALED_OPTIONS=-c /etc/corosync/cluster.conf\n');
      await hosts.write(host, '/etc/systemd/system/web.service', UNIT);
      await hosts.write(host, '/usr/local/bin/fence_test', FENCE_AGENT);
      await hosts.write(host, '/etc/corosync/amf.json', AMF_JSON);
      await hosts.write(host, '/usr/local/bin/job', SCRIPT);
    }
    await onAll('chmod +x /usr/local/bin/{job,fence_test} && systemctl daemon-reload');
  });
  after(() => hosts.close());

  describe('with the resource manager', () => {
    before(() => startWith(CLUSTER_CONF.replace('</rm>', `${JOB}</rm>`)));

    it("adds an address, starts a unit and mounts, and keeps a frozen service's daemon across a restart", async () => {
      await runsWeb(1);
      await hosts.untilShown(1, 'chorale rgmanager status job', 'started');
      const pid = await hosts.exec(1, 'findmnt /srv >/dev/null && cat /run/job.pid');
      await hosts.exec(1, 'chorale rgmanager freeze job && systemctl restart choraled');
      await runsWeb(2);
      await hosts.untilShown(1, 'chorale rgmanager unfreeze job', 'is unfrozen');
      expect(await hosts.exec(1, 'kill -0 $(cat /run/job.pid) && cat /run/job.pid')).to.equal(pid);
    });

    it("waits for a stop that takes longer than the unit's timeout", async () => {
      await hosts.exec(1, 'echo 20 >/run/stop-seconds && systemctl stop choraled');
      expect(await hosts.exec(1, 'findmnt /srv; systemctl show choraled -p Result')).to.equal('Result=success\n');
      await hosts.untilShown(2, 'findmnt /srv', 'tmpfs');
    });
  });

  describe('with AMF, and without fencing', () => {
    before(async () => {
      await startWith(
        TRUSTED_CONF.replace(/<service name="chorale\/fence"\/>[^]*?manager"\/>/, '<service name="chorale/amf"/>'),
      );
      await runsWeb(1);
    });

    it('restarts a unit when its main process exits, long before the next check', async () => {
      await hosts.untilShown(1, 'chorale amf', 'fully assigned');
      await hosts.exec(1, 'systemctl kill --signal=KILL web');
      await hosts.untilShown(1, 'journalctl -t choraled', 'found the unit failed');
      await runsWeb(1);
    });

    it("stops a killed daemon's resources before another node starts them", async () => {
      await hosts.exec(1, 'kill -9 $(systemctl show choraled -p MainPID --value)');
      await hosts.untilShown(1, WEB, '0 inactive');
      expect(await hosts.exec(2, WEB)).to.equal('0 inactive\n');
      await hosts.untilShown(2, WEB, '1 active', TAKEOVER_DELAY_MS + 30_000);
    });
  });

  describe('with AMF and fencing', () => {
    before(async () => {
      await startWith(TRUSTED_CONF.replace('chorale/rgmanager', 'chorale/amf'));
      await runsWeb(1);
    });

    it("starts a killed daemon's resources elsewhere only when its node is fenced", async () => {
      await hosts.untilShown(1, 'chorale amf', 'fully assigned');
      await onAll('touch /run/broken');
      await hosts.exec(1, 'kill -9 $(systemctl show choraled -p MainPID --value)');
      await hosts.untilShown(1, WEB, '0 inactive');
      await hosts.untilShown(2, 'journalctl -t choraled', 'failed (attempt 3)');
      expect(await hosts.exec(2, WEB)).to.equal('0 inactive\n');
      await onAll('rm /run/broken');
      await runsWeb(2);
    });
  });
});
