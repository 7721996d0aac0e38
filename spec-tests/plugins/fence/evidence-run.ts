import type { ClusterElement } from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { FenceCluster, device, methods, type AgentRun, type FenceClusterOptions } from './cluster.js';

const SAFE = 'fence evidence: a method without evidence does not count';
const LIVE = 'fence evidence: a working method counts';
const WARNED = 'fence evidence: the status warns early';

/** Without `list`, nothing else finds a wrong plug. */
const ACTIONS = ['on', 'off', 'reboot', 'status', 'monitor'];
const DAEMON = { post_join_delay: '2' };
/** No node is on this outlet, and the device reports it as off. */
const WRONG = 9;

type Attributes = Record<string, string>;
const plugged =
  (third: number, more: Attributes = {}, name = 'power') =>
  (id: number): ClusterElement[] => [methods([device(name, { port: `${id === 3 ? third : id}`, ...more })])];
const dual = (third: number) => (id: number) => [
  methods([
    device('power', { port: `${id}`, action: 'off' }),
    device('backup', { port: `${id === 3 ? third : id}`, action: 'off' }),
  ]),
];
const fabric = (id: number): ClusterElement[] => [
  ...plugged(3, {}, 'fabric')(id),
  ['unfence', {}, [device('fabric', { port: `${id}` })]],
];

interface History {
  readonly options?: FenceClusterOptions;
  /** The victim is node 3, and node 2 judges. */
  play(run: EvidenceRun, world: FenceCluster): Promise<void>;
}

export const HISTORIES: Readonly<Record<string, History>> = {
  'a port that is off while its node runs warns, and does not count even if it is vouched for': {
    options: { fence: plugged(WRONG, { vouched: 'yes' }) },
    async play(run, world) {
      await run.start(1, 2, 3);
      run.warns('has reported n3 as off while it ran');
      world.freeze(3);
      await run.refuses();
      world.reload({ fence: plugged(3) });
      await run.fences();
    },
  },
  'a wrong plug does not count after a cold start': {
    options: { fence: plugged(WRONG) },
    async play(run, world) {
      await run.start(1, 2, 3);
      world.freeze(3);
      await run.restart(1, 2);
      await run.refuses();
    },
  },
  'a node with a new disk learns of a wrong plug from the others': {
    options: { fence: plugged(WRONG) },
    async play(run, world) {
      await run.start(1, 2, 3);
      world.freeze(3);
      world.powerOff(1);
      world.cluster.disk(1).clear();
      await run.start(1);
      await run.refuses();
    },
  },
  'a damaged file presumes nothing': {
    options: { fence: plugged(WRONG) },
    async play(run, world) {
      for (const id of [1, 2]) world.cluster.disk(id).put(`fence.node${id}.ports`, Buffer.from('[['));
      await run.start(1, 2);
      await run.refuses();
    },
  },
  'the evidence ends when the plug changes': {
    async play(run, world) {
      await run.start(1, 2, 3);
      world.freeze(3);
      await run.reload({ fence: plugged(WRONG) });
      await run.refuses();
    },
  },
  'a node without power is fenced after a cold start, by a node that never asked the device': {
    async play(run, world) {
      await run.start(1, 2, 3);
      await run.reload({ fence: plugged(3, {}, 'backup') });
      world.behaviour = ({ executor }) => (executor === 1 ? 'fails' : 'works');
      world.powerOff(3);
      await run.restart(1, 2);
      await run.fences();
    },
  },
  'the loss of power during a question is no wrong plug': {
    async play(run, world) {
      await run.start(1, 2, 3);
      run.override(({ action, target }) => void (action === 'status' && target === 3 && world.powerOff(3)));
      await run.reload({});
      await run.fences();
    },
  },
  'a node that is off at the first start is fenced': {
    async play(run) {
      await run.start(1, 2);
      await run.fences();
    },
  },
  'an agent without metadata that was configured at the first start keeps fencing, and is never asked': {
    options: { actions: [] },
    async play(run, world) {
      await run.start(1, 2, 3);
      run.warns('counts without evidence');
      world.freeze(3);
      await run.restart(1, 2);
      await run.fences();
      if (world.runs.some(({ action }) => action === 'status')) throw new Error('it was asked for the status');
    },
  },
  'a new device without status counts only if it is vouched for': {
    options: { actions: ['off'] },
    async play(run, world) {
      await run.start(1, 2, 3);
      await run.reload({ fence: plugged(3, {}, 'backup') });
      run.warns('--vouch');
      world.freeze(3);
      await run.refuses();
      world.reload({ fence: plugged(3, { vouched: 'yes' }, 'backup') });
      await run.fences();
    },
  },
  'a device whose status has only failed does not count': {
    async play(run, world) {
      run.override(({ action }) => (action === 'status' ? 1 : 0));
      await run.start(1, 2, 3);
      run.warns('has never reported n3 as on');
      world.freeze(3);
      await run.refuses();
    },
  },
  'an agent that exits with 0 and leaves the node on does not count': {
    options: { fence: plugged(3, { action: 'off' }) },
    async play(run, world) {
      run.override(() => 0);
      await run.start(1, 2, 3);
      world.freeze(3);
      await run.refuses();
    },
  },
  'a wrong plug of a second power supply fails its method': {
    options: { fence: dual(WRONG) },
    async play(run, world) {
      await run.start(1, 2, 3);
      world.freeze(3);
      await run.refuses();
    },
  },
  'a second power supply that was switched off does not': {
    options: { fence: dual(3) },
    async play(run, world) {
      await run.start(1, 2, 3);
      run.override((call) => (call.action === 'status' && call.device === 'backup' ? 2 : undefined));
      await run.reload({});
      world.freeze(3);
      await run.fences();
    },
  },
  'a fabric port that its node has yet to open is no wrong plug': {
    options: { fence: fabric, actions: ['on', 'off', 'status'] },
    async play(run, world) {
      world.cutOff.add(3);
      run.override(({ action, target }) => (action === 'on' && target === 3 ? 1 : undefined));
      await run.start(1, 2, 3);
      await world.cluster.run(8000);
      world.freeze(3);
      await run.fences();
    },
  },
  'a fabric port that stays off after its unfencing does not count': {
    options: { fence: fabric, actions: ['on', 'off', 'status'] },
    async play(run, world) {
      await run.start(1, 2, 3);
      world.cutOff.add(3);
      run.override(({ action }) => (action === 'on' ? 0 : undefined));
      await run.reload({});
      run.warns('has reported n3 as off while it ran');
      world.freeze(3);
      await run.refuses();
    },
  },
};

/** Plays one of `HISTORIES`, which the seed selects. */
class EvidenceRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly history: History;

  constructor(seed: number, more: FenceClusterOptions) {
    super();
    const histories = Object.values(HISTORIES);
    this.history = histories[(seed - 1) % histories.length]!;
    const options = { seed, parameters: QUICK_RING, actions: ACTIONS, daemon: DAEMON };
    this.world = new FenceCluster({ ...options, ...this.history.options, ...more });
    this.cluster = this.world.cluster;
  }

  start(...nodeIds: number[]): Promise<void> {
    this.world.start(...nodeIds);
    return this.cluster.run(2000);
  }

  restart(...nodeIds: number[]): Promise<void> {
    for (const nodeId of nodeIds) this.world.powerOff(nodeId);
    return this.start(...nodeIds);
  }

  reload(changes: FenceClusterOptions): Promise<void> {
    this.world.reload(changes);
    return this.cluster.run(1000);
  }

  /** An agent for which `exitCodeOf` returns a number ends with it, and does nothing. */
  override(exitCodeOf: (run: AgentRun) => number | undefined): void {
    this.world.behaviour = (run) => {
      const exitCode = exitCodeOf(run);
      if (exitCode === undefined) return 'works';
      const { clock } = this.cluster.program(run.executor);
      clock.timer(() => run.process.running && run.process.exit(exitCode)).start(10);
      return 'hangs';
    };
  }

  warns(text: string): void {
    if (!this.world.engine(2).status.problems.join().includes(text)) this.violate(WARNED, `"${text}" is missing`);
  }

  fences(): Promise<void> {
    return this.world.until(() => this.isFenced, 'the fencing', 30_000);
  }

  async refuses(): Promise<void> {
    const hasFailed = (): boolean => this.world.engine(2).history.some(({ kind }) => kind === 'failed');
    await this.world.until(() => this.isFenced || hasFailed(), 'an attempt', 30_000);
    if (this.isFenced) this.violate(SAFE, 'node 3 counts as fenced');
  }

  protected go(): Promise<void> {
    return this.history.play(this, this.world);
  }

  private get isFenced(): boolean {
    return this.world.engine(2).stateOf(3) === 'fenced';
  }
}

export function runEvidence(seed: number, options: FenceClusterOptions = {}): Promise<ServiceRunResult> {
  return new EvidenceRun(seed, options).play(LIVE);
}
