import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { connect, type Cluster } from '../../../../core/features/coordination/client/index.js';
import type { NodeAuthority } from '../../../../core/host/authority/node-authority.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { configure, type MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import type { ConfiguredClusterOptions } from '../../../../core/sdk/testing/configured/types.js';
import { LckLibrary, LockMode } from '../../../../plugins/lck/index.js';

const section = (name: string, ...lines: string[]): string => `${name} {\n${lines.join('\n')}\n}\n`;
const idsOf = (size: number): number[] => Array.from({ length: size }, (_, at) => at + 1);

/** A corosync.conf without a quorum provider, with these further sections. */
export function fileOf(size: number, ...sections: string[]): string {
  const nodes = idsOf(size).map((id) => section('node', `name: n${id}`, `nodeid: ${id}`, `ring0_addr: 192.0.2.${id}`));
  const totem = section('totem', 'version: 2', 'cluster_name: pair', 'secauth: off', 'token: 1000');
  return totem + section('nodelist', ...nodes) + sections.join('');
}

export const TWO_NODE = section('quorum', 'provider: corosync_votequorum', 'two_node: 1');
export const FENCE_SERVICE = section('service', 'name: chorale/fence');
export const POWER_SWITCH = section(
  'fencing',
  section('device', 'name: pdu', 'agent: fence_pdu'),
  ...idsOf(2).map((id) =>
    section('node', `name: n${id}`, section('method', 'name: power', section('device', 'name: pdu', `port: ${id}`))),
  ),
);
export const WORK_SERVICES = ['amf', 'lck'].map((name) => section('service', `name: chorale/${name}`)).join('');
export const CLUSTER_CONF = `<cluster name="pair" config_version="1">
  <cman transport="udpu" two_node="1" expected_votes="1"/><totem token="1000" secauth="off"/>
  <clusternodes><clusternode name="n1" nodeid="1"/><clusternode name="n2" nodeid="2"/></clusternodes>
</cluster>`;

const SWITCH_MS = 3000;
const APPLICATION = { nodes: ['n1', 'n2'], components: { web: { command: '/opt/web' } } };

/** A cluster of simulated machines that checks, every 20 ms, that only one of its rings has authority, and AMF runs one copy. */
export class WatchedCluster {
  /** The power switch answers. */
  hasSwitch = true;
  readonly log: string[] = [];
  simulated!: MachineCluster;
  private readonly written: string[] = [];

  /** @param first starts first, and forms a ring of its own */
  static async form(file: string, first?: number, options: ConfiguredClusterOptions = {}): Promise<WatchedCluster> {
    const cluster = await WatchedCluster.create(file, options);
    const { simulated } = cluster;
    if (first !== undefined) {
      await simulated.start(first);
      await cluster.run(2500);
    }
    await cluster.heal();
    return cluster;
  }

  static async create(file: string, options: ConfiguredClusterOptions = {}): Promise<WatchedCluster> {
    const cluster = new WatchedCluster();
    const log = (line: string): void => void cluster.log.push(line);
    cluster.simulated = await configure(SimulatedCluster, file, { seed: 1, log, ...options });
    for (const node of cluster.simulated.nodeIds) {
      cluster.installSwitch(node);
      const machine = cluster.simulated.machine(node);
      machine.install('/opt/web', () => undefined);
      machine.writeFile('amf.json', JSON.stringify({ applications: { shop: APPLICATION } }));
    }
    return cluster;
  }

  authority(node: number): NodeAuthority {
    return this.simulated.node(node).authority;
  }

  /** The running nodes with `mayDecide`. */
  get deciding(): number[] {
    return this.simulated.nodeIds.filter((node) => this.isRunning(node) && this.authority(node)?.mayDecide);
  }

  /** The nodes that run the application of a file with `WORK_SERVICES`. */
  get copies(): number[] {
    const { simulated } = this;
    return simulated.nodeIds.filter((node) =>
      simulated.machine(node).processes.some(({ command }) => command.program === '/opt/web'),
    );
  }

  async run(milliseconds: number): Promise<void> {
    const { simulated } = this;
    for (const end = simulated.now + milliseconds; simulated.now < end;) {
      await simulated.run(20);
      const rings = new Set(this.deciding.map((node) => String(simulated.node(node).members)));
      const areDisjoint = [...rings].every((ring) => !ring.includes(','));
      if (rings.size > 1 && areDisjoint) throw simulated.failure(`nodes ${this.deciding} decide apart`);
      if (this.copies.length > 1) throw simulated.failure(`nodes ${this.copies} run the application`);
    }
  }

  /** Resolves to whether the write was acknowledged. */
  write(node: number, timeoutMs = 2000): Promise<boolean> {
    const key = `key/${this.written.length}/${this.simulated.now}`;
    const written = this.withClient(node, ({ map }) => map.set(key, node, { timeoutMs }));
    return written.then(
      () => this.written.push(key) > 0,
      () => false,
    );
  }

  /** Requests an exclusive LCK lock without a time limit. The result says whether the program has it at the moment. */
  lock(node: number): { readonly isHeld: boolean } {
    const lock = { isHeld: false };
    const callbacks = { lockStripped: () => void (lock.isHeld = false) };
    new LckLibrary(this.simulated.program(node))
      .initialize(callbacks, B_01_01, { dispatch: 'automatic' })
      .then((lck) => lck.resourceOpen('R', 1, SA_TIME_END))
      .then((resource) => resource.lock(LockMode.EX, 0, 0n, SA_TIME_END))
      .then(
        () => (lock.isHeld = true),
        () => undefined,
      );
    return lock;
  }

  /** Ends all faults, and waits until all nodes are voters again. */
  async heal(): Promise<void> {
    const { simulated } = this;
    this.hasSwitch = true;
    simulated.partition();
    await simulated.start();
    await simulated.formed(...simulated.nodeIds);
    await this.run(8000);
  }

  async lostWrites(): Promise<string[]> {
    await this.heal();
    const entries = await this.withClient(1, ({ map }) => map.list('key/'));
    return this.written.filter((key) => !entries.some((entry) => entry.key === key));
  }

  private withClient<T>(node: number, use: (client: Cluster) => Promise<T>): Promise<T> {
    const program = this.simulated.program(node);
    const result = connect(program, { timeoutMs: 2000 }).then(use);
    return this.simulated.settled(result).finally(() => program.kill());
  }

  private isRunning(node: number): boolean {
    try {
      return this.simulated.daemon(node).isRunning;
    } catch {
      return false;
    }
  }

  private installSwitch(node: number): void {
    const { simulated } = this;
    const machine = simulated.machine(node);
    machine.install('fence_pdu', (agent) => {
      const lines = (agent.command.input ?? '').split('\n').map((line) => line.split('='));
      const { action = 'reboot', port } = Object.fromEntries(lines) as Record<string, string>;
      if (action !== 'metadata' && !this.hasSwitch) return agent.exit(1);
      if (action === 'status') return agent.exit(simulated.machine(Number(port)).hasPower ? 0 : 2);
      if (action !== 'off' && action !== 'reboot') return agent.exit(0);
      machine.after(SWITCH_MS, () => {
        simulated.powerOff(Number(port));
        agent.exit(0);
      });
    });
  }
}
