import { B_01_01 } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { AdminOperation, AmfLibrary, type Amf } from '../../../plugins/amf/index.js';
import { FencedAgents } from './fenced-agents.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { RULES, growthProblemOf } from '../../system/workloads/supervision-rules.js';

/** In the order of their levels. */
const STACK = ['disk', 'db', 'web'];
export const STACK_EPISODES = [
  'add',
  'extend',
  'rename',
  'fail',
  'plan',
  'stuck',
  'outage',
  'add beside a drain',
] as const;

function stackFile(application: string | undefined, names = STACK, settings: object = {}): string {
  const component = (name: string, level: number) =>
    [name, { agent: 'ocf:test:Part', parameters: { name }, level, monitorInterval: 1000 }] as const;
  const components = Object.fromEntries(names.map(component));
  const applications = application && { [application]: { nodes: ['1', '2', '3'], components, ...settings } };
  return JSON.stringify({ startupTimeout: 1000, nodes: { 1: {}, 2: {}, 3: {} }, applications: applications ?? {} });
}

/** A stack of three resources under AMF with fencing. Each seed has one episode. */
class StackRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly lab: FencedAgents;
  private readonly random: Random;
  private readonly episode: (typeof STACK_EPISODES)[number];
  private readonly settings: { readonly retry: boolean; readonly fenceOnStopFailure: boolean };
  private amf!: Amf;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'stacks'));
    const episode = (this.episode = STACK_EPISODES[seed % STACK_EPISODES.length]!);
    this.settings = { retry: true, fenceOnStopFailure: Math.floor(seed / STACK_EPISODES.length) % 3 < 2 };
    const names = episode === 'extend' ? ['web'] : STACK;
    this.lab = new FencedAgents(stackFile(episode.startsWith('add') ? undefined : 'app', names, this.settings), seed);
    this.cluster = this.lab.world.cluster;
    for (const [id, machine] of this.lab.machines) {
      machine.delayMs = () => random.pick([20, 100, 400]);
      machine.activated = (name) => {
        if (this.holdersOf(name).length > 1) this.violate(RULES.probe, `${episode}: ${this.lab.active.join(', ')}`);
      };
      machine.began = (action, name) => {
        const above = STACK.slice(STACK.indexOf(name) + 1).filter((one) => machine.active.has(one));
        if (action === 'stop' && above.length > 0 && episode !== 'stuck')
          this.violate(RULES.order, `${episode}: node ${id} stops ${name} under ${above.join(' and ')}`);
      };
    }
  }

  protected async go(): Promise<void> {
    const { lab, cluster, episode } = this;
    lab.startAll();
    await lab.run(8000);
    this.amf = await cluster.settled(new AmfLibrary(cluster.program(1), undefined).initialize({}, B_01_01));
    const owner = this.holdersOf('web')[0]!;
    if (episode === 'add') await this.addRunning(STACK, this.random.pick([2, 3]));
    else if (episode === 'add beside a drain') await this.addBesideDrain();
    else if (episode === 'extend') await this.addRunning(['db'], 3);
    else if (episode === 'rename') await this.rename();
    else if (episode === 'fail') await this.fail(owner);
    else if (episode === 'plan') await this.plan(owner);
    else if (episode === 'stuck') await this.failToStop(owner);
    else await this.failEverywhere();
    await lab.run(120_000, () => this.isRunning && this.outage === undefined);
    if (!this.isRunning) this.violate(RULES.retry, `${episode}: only ${lab.active.join(', ')}`);
    else if (this.outage !== undefined) this.violate(RULES.warning, `${episode}: it runs, but ${this.outage.cause}`);
  }

  /** An operator has started these by hand, and they are slow to probe. */
  private async addRunning(names: readonly string[], nodeId: number): Promise<void> {
    const machine = this.lab.machine(nodeId);
    for (const name of names) machine.active.add(name);
    machine.delayMs = () => 1500;
    await this.load('app');
  }

  private async addBesideDrain(): Promise<void> {
    let isDrained = false;
    this.engine(3).drainNode(() => (isDrained = true));
    await this.lab.run(5000, () => isDrained);
    await this.addRunning(STACK, 3);
  }

  /** The agents know a resource by its name, so no probe finds it under the new one. */
  private async rename(): Promise<void> {
    for (const machine of this.lab.machines.values()) {
      machine.knowsInstances = true;
      machine.delayMs = (action) => (action === 'stop' ? 2000 : 20);
    }
    await this.cluster.settled(this.amf.administer(AdminOperation.LOCK, 'safSu=1,safSg=app,safApp=app'));
    await this.lab.run(15_000);
    await this.load('renamed');
  }

  /** Repeated failures escalate to a restart of the unit, and then to a failover. */
  private async fail(owner: number): Promise<void> {
    for (let round = 0; round < 6; round++) {
      this.lab.machine(owner).active.delete(round === 0 ? 'disk' : this.random.pick(STACK));
      await this.lab.run(7000);
    }
  }

  /** Starts and stops take longer than any default, and less than the agent advises. */
  private async plan(owner: number): Promise<void> {
    const { lab } = this;
    for (const machine of lab.machines.values()) machine.delayMs = (action) => (action === 'monitor' ? 20 : 25_000);
    const unit = `safSu=${owner},safSg=app,safApp=app`;
    const [operation, name] = this.random.pick([
      [AdminOperation.SI_SWAP, 'safSi=app,safApp=app'],
      [AdminOperation.RESTART, unit],
    ] as const);
    await this.cluster.settled(this.amf.administer(operation, name));
    await lab.run(155_000);
    const killed = [...lab.machines.values()].flatMap(({ killedActions }) => killedActions);
    if (killed.length > 0) this.violate(RULES.timeouts, `killed: ${killed.join(', ')}`);
  }

  private async failToStop(owner: number): Promise<void> {
    const { lab } = this;
    lab.machine(owner).fault = (action) => (action === 'start' ? undefined : 1);
    await lab.run(30_000);
    if (lab.world.up.has(owner) === this.settings.fenceOnStopFailure)
      this.violate(RULES.fencing, `node ${owner} is ${lab.world.up.has(owner) ? 'not ' : ''}fenced`);
    if (lab.world.up.has(owner)) this.expectWarning('exited with code 1');
    lab.machine(owner).fault = () => undefined;
  }

  private async failEverywhere(): Promise<void> {
    const { lab, cluster } = this;
    const attempts: number[] = [];
    for (const [id, machine] of lab.machines) {
      machine.active.delete('web');
      machine.fault = (action, name) => {
        if (action !== 'start' || name !== 'web') return undefined;
        if (id === 3) attempts.push(cluster.now);
        return 5;
      };
    }
    await lab.run(20_000);
    for (let second = 0; second < 100 && this.violations.length === 0; second++) {
      this.expectWarning('start exited with code 5');
      await lab.run(1000);
    }
    const problem = growthProblemOf(attempts);
    if (problem !== undefined) this.violate(RULES.retry, problem);
    for (const machine of lab.machines.values()) machine.fault = () => undefined;
  }

  private expectWarning(error: string): void {
    const { outage } = this;
    if (!outage?.lastError?.includes(error)) this.violate(RULES.warning, `the outage is ${JSON.stringify(outage)}`);
  }

  private async load(application: string): Promise<void> {
    await this.cluster.settled(this.amf.load(stackFile(application, STACK, this.settings), 'new.json'));
    await this.lab.run(25_000);
  }

  private get isRunning(): boolean {
    return [...this.lab.machines.values()].some(({ active }) => active.size === STACK.length);
  }

  private get outage() {
    return this.engine(Math.max(...this.lab.world.up)).workloads[0]?.outage;
  }

  private engine(nodeId: number): AmfEngine {
    return this.cluster.node(nodeId).host.service('amf')!.engine as AmfEngine;
  }

  private holdersOf(name: string): number[] {
    return this.nodeIds.filter((id) => this.lab.machine(id).active.has(name));
  }
}

export function runStacks(seed: number): Promise<ServiceRunResult> {
  return new StackRun(seed).play(RULES.retry);
}
