import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { ClusterRun, type ServiceRunResult } from '../sim/cluster-run.js';
import { ManagedByAmf, ManagedByRgmanager, type Managed } from './policy-managers.js';
import { RULES } from './supervision-rules.js';

const FAULTS = ['crashes', 'carrier', 'standby', 'freeze', 'history', 'stops'] as const;
export const POLICY_EPISODES = FAULTS.flatMap((fault) =>
  (['AMF', 'rgmanager'] as const).map((manager) => ({ fault, manager })),
);

/** One table of faults for both managers. Each seed has one fault of `web`, beside a healthy `db`. */
class PolicyRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly world: Managed;
  private readonly random: Random;
  private readonly fault: (typeof FAULTS)[number];

  constructor(private readonly seed: number) {
    super();
    const { fault, manager } = POLICY_EPISODES[seed % POLICY_EPISODES.length]!;
    this.fault = fault;
    this.random = new Random(seed, 'policy');
    this.world = manager === 'AMF' ? new ManagedByAmf(seed) : new ManagedByRgmanager(seed);
    this.cluster = this.world.cluster;
  }

  protected async go(): Promise<void> {
    this.world.start(1, 2, 3);
    await this.world.run(8000);
    this.expectOn(RULES.retry, 1);
    this.world.actions.length = 0;
    await this[this.fault]();
  }

  /** With later seeds it returns to each node, and its first failures are far apart. */
  private async crashes(): Promise<void> {
    const { world } = this;
    const round = Math.floor(this.seed / POLICY_EPISODES.length) % 4;
    const pauseMs = [0, 0, 70_000, 700_000][round]!;
    for (let failure = 0; failure < (round === 0 ? 7 : 21); failure++) {
      const nodeId = 1 + (Math.floor(failure / 3) % 3);
      await this.until(() => world.nodesWith('web').length > 0);
      this.expectOn(RULES.moves, nodeId);
      world.setActive(nodeId, false);
      await world.run(2500);
      this.expectWarning('workload-failing');
      if (failure < 2) await world.run(pauseMs);
    }
    this.expectUntouched(RULES.isolation, 'db');
  }

  private async carrier(): Promise<void> {
    const { world, random } = this;
    // A switch restarts. The owner's port goes first.
    for (const change of [() => world.unplugged.add(1), () => world.unplugged.add(2).add(3)]) {
      change();
      await world.run(2100 + random.below(900));
    }
    await world.run(10_000);
    this.expectWarning('workload-no-carrier');
    this.expectUntouched(RULES.carrier, 'web');
    world.unplugged.delete(3);
    await world.run(13_000);
    this.expectOn(RULES.carrier, 3);
    if (world.actions.includes('start web on 2')) this.violate(RULES.carrier, 'it has tried a node without a carrier');
    this.expectHistory(/on n?3.*lan has no carrier on n?1/);
    world.unplugged.clear();
    await world.run(3000);
    this.expectWarning('workload-no-carrier', false);
    this.expectUntouched(RULES.isolation, 'db');
  }

  private async standby(): Promise<void> {
    const { world } = this;
    world.fails = (action, name, nodeId) => action === 'start' && name === 'web' && nodeId !== 1;
    // The first standby is due for its retry before the second has failed.
    if (world instanceof ManagedByAmf)
      for (const id of [2, 3]) world.lab.machine(id).delayMs = (action) => (action === 'start' ? 4000 : 20);
    const problem = await this.drain();
    const starts = world.actions.filter((one) => one === 'start web on 3').length;
    if (!/code 1|as the test wants/.test(problem) || starts > 2)
      this.violate(RULES.drain, `${starts} starts: ${problem}`);
    await world.run(20_000);
    this.expectOn(RULES.retry, 1);
    this.expectWarning('workload-cannot-start');
    if (world instanceof ManagedByAmf) this.expectHistory(/web runs on 1.*failed to start/);
    const mayFail = (id: number): boolean => !world.engine(1).checkDeparture({ kind: 'failure', nodes: [id] }).obstacle;
    if (mayFail(1)) this.violate(RULES.reported, 'the only node that can run it may fail');
    world.fails = () => false;
    await this.drain();
    const left = world.warnings(1).filter(({ code }) => code === 'workload-cannot-start');
    if (left.length !== 1) this.violate(RULES.reported, `${left.length} warnings after a start on one standby`);
  }

  private async freeze(): Promise<void> {
    const { world } = this;
    await world.freeze(true);
    world.setActive(1, false);
    world.unplugged.add(1);
    await world.run(11_000);
    this.expectWarning('workload-frozen');
    if (
      !world
        .engine(2)
        .checkDeparture({ kind: 'stop', nodes: [1] })
        .obstacle?.includes('frozen')
    )
      this.violate(RULES.freeze, 'its node may be drained');
    world.unplugged.clear();
    world.setActive(1, true);
    await world.freeze(false);
    await world.run(3000);
    this.expectUntouched(RULES.freeze, 'web');
    world.setActive(1, false);
    await world.run(3000);
    this.expectOn(RULES.freeze, 1);
    this.expectUntouched(RULES.isolation, 'db');
    await world.freeze(true);
    await this.restartAll();
    this.expectOn(RULES.freeze);
    await world.freeze(false);
    await world.run(3000);
    this.expectOn(RULES.freeze, 1);
    this.expectWarning('workload-frozen', false);
  }

  /** Node 1 misses the move. */
  private async history(): Promise<void> {
    this.world.powerOff(1);
    await this.world.run(12_000);
    await this.restartAll();
    this.expectHistory(/web (runs|is started) on n?2.*1 .*fenced/);
    const texts = new Set(this.nodeIds.map((id) => this.world.history(id).sort().join()));
    if (texts.size > 1) this.violate(RULES.history, `the nodes differ: ${[...texts].join(' | ')}`);
  }

  private async stops(): Promise<void> {
    const { world } = this;
    world.fails = (action, name, nodeId) =>
      name === 'web' && (action === 'start' || world.nodesWith(name).includes(nodeId));
    await world.run(25_000);
    if (world.up.size !== 2 || world.nodesWith('db').length !== 1)
      return this.violate(RULES.budget, `nodes ${[...world.up].join()} are left`);
    this.expectWarning('workload-fencing-withheld');
    world.fails = (_action, name, nodeId) => name === 'web' && nodeId === 2;
    world.start(1);
    await this.until(() => !world.up.has(2) && world.nodesWith('web').length === 1);
  }

  private async drain(): Promise<string> {
    let result: string | undefined;
    this.world.engine(1).drainNode((problem = '') => (result = problem));
    await this.until(() => result !== undefined, 200_000);
    this.world.engine(1).resumeNode();
    return result!;
  }

  private async restartAll(): Promise<void> {
    for (const id of this.nodeIds) this.world.powerOff(id);
    this.world.start(...this.nodeIds);
    await this.world.run(8000);
  }

  private async until(isDone: () => boolean, limitMs = 40_000): Promise<void> {
    for (const deadline = this.cluster.now + limitMs; !isDone(); await this.world.run(250))
      if (this.cluster.now > deadline) throw new Error(`no progress after ${this.world.actions.slice(-4).join(', ')}`);
  }

  private expectOn(rule: string, ...nodeIds: number[]): void {
    const found = this.world.nodesWith('web').join();
    if (found !== nodeIds.join()) this.violate(rule, `web is on [${found}], and not on [${nodeIds.join()}]`);
  }

  private expectUntouched(rule: string, name: string): void {
    const actions = this.world.actions.filter((one) => one.includes(name));
    if (actions.length > 0) this.violate(rule, actions.join(', '));
  }

  private expectWarning(wanted: string, isPresent = true): void {
    for (const id of this.world.up)
      if (this.world.warnings(id).some(({ code }) => code === wanted) !== isPresent)
        this.violate(RULES.reported, `node ${id} ${isPresent ? 'lacks' : 'keeps'} ${wanted}`);
  }

  private expectHistory(pattern: RegExp): void {
    for (const id of this.world.up) {
      const lines = this.world.history(id);
      if (!lines.some((line) => pattern.test(line))) this.violate(RULES.history, `node ${id}: ${lines.join('; ')}`);
    }
  }
}

export function runPolicy(seed: number): Promise<ServiceRunResult> {
  return new PolicyRun(seed).play(RULES.retry);
}
