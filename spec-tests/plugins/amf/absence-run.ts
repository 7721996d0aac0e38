import { AisLibrary, B_01_01 } from '../../../core/sdk/index.js';
import { maintenancePlugin } from '../../../core/services/maintenance/index.js';
import { OpenAmf } from '../../../plugins/amf/cli/open.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { AdminOperation, type AmfCallbacks } from '../../../plugins/amf/index.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { storePlugin } from '../../../plugins/amf/storage/store.js';
import { DEVICE_TIMEOUT_MS, QuorumDevice } from '../../core/host/authority/quorum-device.js';
import { votequorumPlugins } from '../../core/replication/durable/journal-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { range } from '../../support/effort.js';
import { FencedAgents } from './fenced-agents.js';

const OUTDATED = 'amf absence: a node that was left behind starts nothing from its old definitions';
const RESUMES = 'amf absence: the applications start unless a node may be behind';
const EXPLAINED = 'amf absence: the status names the remedy';
/** Longer than a start with its startup fencing. */
const START_MS = 40_000;

const RULES = {
  device: {
    'device.model': 'net',
    'device.net.algorithm': 'ffsplit',
    'device.votes': 1,
    'device.timeout': DEVICE_TIMEOUT_MS,
    'device.sync_timeout': 3 * DEVICE_TIMEOUT_MS,
  },
  two_node: { two_node: 1, wait_for_all: 0 },
  majority: {},
};

/** The quorum rule, the way in which node 2 ends, and what ends its wait. Without the last, it must not wait. */
export const ABSENCES = [
  ['device', 'stops', 'return'],
  ['device', 'is cut off', 'accept-loss'],
  ['device', 'restarts before a power cut of all', 'return'],
  ['device', 'stops with its peer', 'return'],
  ['device', 'loses its power', 'accept-loss'],
  ['two_node', 'stops', 'accept-loss'],
  ['two_node', 'stops with its peer', 'return'],
  ['majority', 'stops', 'return'],
  ['device', 'stops last'],
  ['two_node', 'stops last'],
  ['device', 'is killed', 'return'],
  ['device', 'is switched off while it waits for the vote', 'return'],
  ['device', 'loses its power', 'return'],
  ['majority', 'is cut off', 'return'],
] as const;

function fileOf(nodeIds: readonly number[], volume: string): string {
  const application = (name: string): object => ({
    nodes: nodeIds.map(String),
    components: { a: { agent: 'ocf:test:Address', parameters: { name } } },
  });
  return JSON.stringify({ startupTimeout: 1000, applications: { a: application('a'), b: application(volume) } });
}

/** While node 2 is away, one application is locked and another changed. Then node 1 fails, and node 2 starts without it. */
export function runAbsence(seed: number): Promise<ServiceRunResult> {
  return new AbsenceRun(seed, ABSENCES[(seed - 1) % ABSENCES.length]!).play('amf absence: every call returns');
}

class AbsenceRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: FencedAgents['world']['cluster'];
  private readonly lab: FencedAgents;
  private readonly device: QuorumDevice | undefined;
  private forbidden: readonly string[] = [];

  constructor(
    seed: number,
    private readonly absence: (typeof ABSENCES)[number],
  ) {
    super();
    const [rule] = absence;
    this.nodeIds = range(1, rule === 'majority' ? 3 : 2);
    const votes = new Map(this.nodeIds.map((node) => [node, 1]));
    this.lab = new FencedAgents(fileOf(this.nodeIds, 'old'), seed, {
      nodes: this.nodeIds.length,
      hasQuorum: false,
      daemon: { post_fail_delay: '20', post_join_delay: '6', startup_wait: '6' },
      plugins: (node) => [...votequorumPlugins(node, RULES[rule], votes), maintenancePlugin(() => this.hostOf(node))],
    });
    this.lab.otherPlugins = [storePlugin];
    this.cluster = this.lab.world.cluster;
    this.device = rule === 'device' ? new QuorumDevice(this.cluster, 2, 'ffsplit', false) : undefined;
    for (const [node, machine] of this.lab.machines)
      machine.activated = (name) =>
        void (this.forbidden.includes(name) && this.violate(OUTDATED, `${name} on node ${node}`));
  }

  protected async go(): Promise<void> {
    const { lab, nodeIds } = this;
    const [, ending, remedy] = this.absence;
    const hasMissedChanges = !/with its peer|power cut|last/.test(ending);
    await this.start(...nodeIds);
    await this.expectActive('a', 'old');
    await lab.run(3000);
    await this.end();
    if (hasMissedChanges) await this.change();
    this.powerOff(...nodeIds);
    // A third node has lost its disk, so it gives quorum, but knows of no change.
    if (nodeIds.includes(3)) this.cluster.disk(3).clear();
    await this.start(...nodeIds.slice(1));
    if (remedy === undefined) return this.expectActive('a', 'old');

    await this.expectWait();
    await lab.shutDown(2);
    this.powerOff(2);
    await this.start(2);
    await this.expectWait();
    if (remedy === 'return') {
      await this.start(1);
      return hasMissedChanges ? this.expectActive('new') : this.expectActive('a', 'old');
    }
    this.forbidden = ['a'];
    await this.lock(2);
    await this.cluster.settled(
      new Promise((done) => this.hostOf(2).service('amf_store')!.durability!.acceptLoss(done)),
    );
    await this.expectActive('old');
  }

  private async end(): Promise<void> {
    const { lab, device } = this;
    const [, ending] = this.absence;
    if (ending === 'is cut off') {
      device?.unreachable.add(2);
      this.part([2]);
      await lab.run(START_MS, () => !lab.world.up.has(2));
      device?.unreachable.clear();
      this.cluster.partition();
    } else if (ending === 'is switched off while it waits for the vote') {
      device!.unreachable.add(2);
      this.part([2]);
      await lab.run(START_MS, () => device!.membersSeenBy(2)?.length === 1);
      await lab.run(800);
      this.powerOff(2);
      device!.unreachable.clear();
      this.cluster.partition();
    } else if (ending.startsWith('is killed')) lab.kill(2);
    else if (ending !== 'loses its power') {
      if (ending === 'stops with its peer') void this.hostOf(1).prepareStop();
      if (ending === 'stops last') await lab.shutDown(1).then(() => lab.run(10_000));
      await lab.shutDown(2);
    }
    this.powerOff(2);
    if (ending === 'restarts before a power cut of all') await this.start(2);
    await lab.run(/^(is killed|is switched|loses)/.test(ending) ? START_MS : 10_000);
  }

  private async change(): Promise<void> {
    const amf = await this.lock(1);
    const source = { file: 'amf.json', text: fileOf(this.nodeIds, 'new') };
    const { notStored } = await this.cluster.settled(amf.perform(Operations.configure, source));
    if (notStored !== undefined) throw new Error(notStored);
    await this.expectActive('new');
    this.forbidden = ['a', 'old'];
  }

  private async lock(node: number): Promise<OpenAmf> {
    const library = new AisLibrary<AmfCallbacks, OpenAmf>(
      { service: 'amf', versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
      this.cluster.program(node),
    );
    const amf = await this.cluster.settled(library.initialize({}, B_01_01));
    await this.cluster.settled(amf.administer(AdminOperation.LOCK, 'safApp=a'));
    return amf;
  }

  private async expectWait(): Promise<void> {
    await this.lab.run(START_MS, () => this.lab.world.engine(2).mayStartWork);
    await this.lab.run(15_000);
    const cause = (this.hostOf(2).service('amf')!.engine as AmfEngine).workloads[0]?.outage?.cause;
    if (!cause?.includes('chorale accept-loss amf_store')) this.violate(EXPLAINED, `it says: ${cause}`);
  }

  private async expectActive(...names: string[]): Promise<void> {
    const active = (): string =>
      [...this.lab.machines.values()]
        .flatMap((one) => [...one.active])
        .sort()
        .join();
    await this.lab.run(START_MS, () => active() === names.join());
    if (active() !== names.join()) this.violate(RESUMES, `"${active()}" run, and not "${names.join()}"`);
  }

  private async start(...nodes: number[]): Promise<void> {
    this.lab.world.start(...nodes);
    await this.lab.run(START_MS, () => nodes.every((node) => this.cluster.node(node).hub.ready));
    // The client's calls fail when its daemon ends.
    for (const node of nodes) this.device?.start(node).catch(() => undefined);
  }

  private powerOff(...nodes: number[]): void {
    for (const node of nodes) {
      this.lab.powerOff(node);
      this.device?.stop(node);
    }
  }

  private hostOf(node: number) {
    return this.cluster.node(node).host;
  }
}
