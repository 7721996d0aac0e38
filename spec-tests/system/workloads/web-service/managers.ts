import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { addressOf } from '../../interop/lab-configuration.js';
import type { Daemon } from '../../interop/lab.js';
import { Pacemaker } from '../../interop/pacemaker.js';
import { eventually } from '../../../support/wait.js';
import { ADDRESS, HOSTS, type Site } from './site.js';

const CHORALE = fileURLToPath(new URL('../../../../dist/core/cli/chorale.js', import.meta.url));

/** A cluster that runs the address and nginx on a site, and checks nginx every second. */
export interface Manager {
  readonly daemons: readonly Daemon[];
  /** Boots hosts that are off. */
  start(...hosts: number[]): Promise<void>;
  /** Waits until all hosts are members, and nothing is pending. */
  settled(): Promise<void>;
  relocate(to: number): Promise<unknown>;
  close?(): Promise<void>;
}

export class ChoraleManager implements Manager {
  readonly daemons: Daemon[];
  private version = 0;

  constructor(private readonly site: Site) {
    const configuration = site.lab.file('cluster.conf');
    this.daemons = HOSTS.map((host) => Object.assign(site.lab.daemon(host, 'chorale'), { configuration }));
    for (const host of HOSTS) mkdirSync(site.lab.file(`${host}/run/resource-agents`), { recursive: true });
    this.configure();
  }

  /** `more` is added to the service, and `script` to the element of nginx. */
  configure({ more = '', script = '' } = {}): void {
    const nodes = HOSTS.map(
      (id) => `<clusternode name="n${id}" ring0_addr="${addressOf(id)}" nodeid="${id}">
        <fence><method name="power"><device name="switch" port="n${id}"/></method></fence></clusternode>`,
    );
    const text = `<cluster name="lab" config_version="${++this.version}">
      <cman transport="udpu"/><totem host_timeout="400"/><clusternodes>${nodes.join('')}</clusternodes>
      <fence_daemon post_join_delay="60" post_fail_delay="0"/>
      <fencedevices><fencedevice name="switch" agent="${this.site.fenceAgent}" vouched="yes"/></fencedevices>
      <logging to_stderr="yes" to_syslog="no" to_logfile="no" timestamp="hires"/><system sched_rr="no"/>
      <service name="chorale/fence"/><service name="chorale/rgmanager"/>
      <rm status_poll_interval="1"><service name="web">
        <ip address="${ADDRESS}/24"/>${more}
        <script name="nginx${script}" file="${this.site.nginxScript}"><action name="status" interval="1"/></script>
      </service></rm></cluster>`;
    writeFileSync(this.site.lab.file('cluster.conf'), text, { mode: 0o600 });
  }

  async start(...hosts: number[]): Promise<void> {
    for (const host of hosts) this.daemons[host - 1]!.start();
    await this.site.lab.oneRing();
  }

  async settled(): Promise<void> {
    const isWhole = () => this.command('rgmanager', 'status', 'web').catch(() => false as const);
    await eventually('the service, and no warning', isWhole);
    // A host that an overloaded machine has stalled is fenced, and the next fault would then cost the quorum.
    await this.site.lab.oneRing();
  }

  relocate(to: number): Promise<string> {
    return this.command('rgmanager', 'relocate', 'web', `n${to}`);
  }

  async command(...words: string[]): Promise<string> {
    const namespaces = ['-t', `${this.daemons[0]!.pid}`, '-m', '-n', '--uts'];
    const env = { ...process.env, CHORALE_RUN_DIR: '/run/chorale' };
    return (await promisify(execFile)('nsenter', [...namespaces, process.execPath, CHORALE, ...words], { env })).stdout;
  }
}

export class PacemakerManager implements Manager {
  readonly daemons: Daemon[];
  private readonly pacemaker: Pacemaker;

  constructor(private readonly site: Site) {
    this.daemons = HOSTS.map((host) => site.lab.daemon(host, 'corosync'));
    this.pacemaker = new Pacemaker({ cib: cibOf(site), fenceAgent: site.fenceAgent });
  }

  async start(...hosts: number[]): Promise<void> {
    for (const host of hosts) this.daemons[host - 1]!.start();
    await this.site.lab.oneRing();
    this.pacemaker.start(...hosts);
  }

  async settled(): Promise<void> {
    await this.pacemaker.controller(...HOSTS);
    await eventually('an idle Pacemaker', async () => {
      const status = await this.pacemaker.run(1, 'crm_mon', '-1', '--pending');
      return status.includes('Online: [ n1 n2 n3 ]') && status.match(/Started n\d/g)?.length === 3;
    });
  }

  relocate(to: number): Promise<string> {
    return this.pacemaker.run(1, 'crm_resource', '--resource', 'web', '--move', '--node', `n${to}`);
  }

  close(): Promise<void> {
    return this.pacemaker.close();
  }
}

function cibOf({ nginxScript }: Site): string {
  const pairs = (element: string, id: string, values: Record<string, string>): string => {
    const inner = Object.entries(values).map(
      ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
    );
    return `<${element} id="${id}">${inner.join('')}</${element}>`;
  };
  return `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
    <crm_config>${pairs('cluster_property_set', 'options', { 'dc-deadtime': '2s', 'startup-fencing': 'false' })}</crm_config><nodes/>
    <resources>
      <primitive id="switch" class="stonith" type="fence_dummy">
        ${pairs('instance_attributes', 'ports', { pcmk_host_list: 'n1 n2 n3', pcmk_host_argument: 'port' })}
      </primitive>
      <group id="web">
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          ${pairs('instance_attributes', 'ip', { ip: ADDRESS, cidr_netmask: '24' })}
          <operations><op id="address-check" name="monitor" interval="20s"/></operations>
        </primitive>
        <primitive id="nginx" class="lsb" type="${nginxScript}">
          <operations><op id="nginx-check" name="monitor" interval="1s"/></operations>
        </primitive>
      </group>
    </resources><constraints/>
    <rsc_defaults>${pairs('meta_attributes', 'defaults', { 'resource-stickiness': '100' })}</rsc_defaults>
  </configuration><status/></cib>`;
}
