import type { ClusterElement } from 'chorale/sdk';
import type { SimulatedCluster } from '../../../core/sim/cluster.js';
import { Random } from '../../../core/sim/random.js';
import type { ServiceAction } from '../../../plugins/rgmanager/types.js';
import { AGENT_MS, ManagerCluster, domain, element, script, service } from '../../rgmanager/cluster.js';
import type { Behaviour, Call } from '../../rgmanager/cluster.js';
import { crash } from '../../rgmanager/scenario.js';
import { ClusterRun } from './cluster-run.js';
import type { ServiceRunResult } from './cluster-run.js';

const ONE = 'rgmanager: no resource runs on two nodes';
const QUORUM = 'rgmanager: a node without quorum stops its services';
const FLAGS = 'rgmanager: a disabled or frozen service does not start';
const PLACE = 'rgmanager: a service starts only where it may';
const UPDATE = 'rgmanager: an update changes only what has changed';
const RECOVERY = 'rgmanager: a failure is handled by the recovery policy';
const DEPEND = 'rgmanager: a service stops with its hard dependency';
const AGREE = 'rgmanager: all nodes show what runs';
const END = 'rgmanager: every service runs when it can';

const FAULTS = 14;
const VM = 'vm:guest';
const NAMES = ['service:web', 'service:db', 'service:app', VM];
const ACTIONS: readonly ServiceAction[] = ['relocate', 'relocate', 'migrate', 'restart', 'stop', 'enable', 'unfreeze'];
const FAULTY: readonly Behaviour[] = ['fails', 'fails', { afterMs: 1500 }, { afterMs: 6000 }, 'hangs'];

/** Four services under failures of hosts, daemons, the network, agents and fence devices, with requests and updates. */
class ManagerRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: ManagerCluster;
  private readonly random: Random;
  private readonly paused = new Set<number>();
  /** Services with an acknowledged disable or freeze. */
  private readonly held = new Set<string>();
  private isCalm = true;
  private isMoved = false;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'rgmanager');
    this.world = new ManagerCluster({ rm: this.rm, seed, nodes: seed % 4 === 0 ? 5 : 3, hasFence: seed % 5 !== 0 });
    this.cluster = this.world.cluster;
    this.nodeIds = this.world.ids;
    this.world.behaviour = (call) => this.called(call);
  }

  /** An update moves one resource between two services. */
  private get rm(): ClusterElement[] {
    const timeouts = ['start', 'stop', 'status'].map((name) => element('action', { name, depth: '*', timeout: '4' }));
    const limited = (name: string): ClusterElement => {
      const [, attributes, actions] = script(name, { __enforce_timeouts: '1' });
      return element('script', attributes, ...actions, ...timeouts);
    };
    const moved = (isHere: boolean) => (isHere ? [limited('moved')] : []);
    return [
      domain({ ordered: '1', restricted: '1' }, 3, 2),
      service('app', { depend: 'service:db' }, limited('app')),
      service('web', { max_restarts: '1', restart_expire_time: '60' }, limited('web'), ...moved(!this.isMoved)),
      service('db', { domain: 'd', recovery: 'relocate' }, limited('db'), ...moved(this.isMoved)),
      element('vm', { name: 'guest', xmlfile: '/etc/guest.xml' }),
    ];
  }

  protected async go(): Promise<void> {
    const { world, random } = this;
    world.start(...this.nodeIds);
    await this.repair();
    for (const scene of [this.updateCalmly, this.failStop, this.holdOverRestart, this.loseQuorum, this.killOwner]) {
      if (random.chance(0.4)) continue;
      await scene.call(this);
      await this.repair();
    }
    for (let fault = 0; fault < FAULTS && world.duplicates.length === 0; fault++) {
      this.isCalm = false;
      this.fault();
      await this.cluster.run(random.pick([1, 5, 20, 200, 1500, 3000])!);
    }
    await this.repair();
    await this.recoverCalmly();
    await this.loseFrozen();
  }

  override async play(property: string): Promise<ServiceRunResult> {
    await super.play(property);
    for (const text of this.world.duplicates) this.violate(ONE, text);
    return this;
  }

  private async loseQuorum(): Promise<void> {
    const { world } = this;
    world.canFence = false;
    this.part([3]);
    await this.cluster.run(4000);
    if (world.resources.get(3)!.size > 0) this.violate(QUORUM, `node 3 runs ${[...world.resources.get(3)!]}`);
  }

  private async recoverCalmly(): Promise<void> {
    const { world } = this;
    const expectRecovery = async (name: string, moves: boolean): Promise<void> => {
      const before = world.status(name)!.owner;
      await crash(world, `script:${name}`);
      const { owner, state } = world.status(name)!;
      if (state !== 'started' || moves !== (owner !== before))
        this.violate(RECOVERY, `${name} was on node ${before}, and is ${state} on ${owner}`);
    };
    const { behaviour } = world;
    // The first start fails after it has activated the resource. The move also resets the restart count.
    let starts = 0;
    world.behaviour = ({ action }) => (action === 'start' && starts++ === 0 ? 'fails' : 'works');
    await world.request('relocate', 'web');
    world.behaviour = behaviour;
    await expectRecovery('web', false);
    await expectRecovery('web', true);
    const from = world.actions.length;
    await expectRecovery('db', true);
    const actions = world.actions.slice(from);
    if (!actions.some((one) => one.startsWith('stop script:app'))) this.violate(DEPEND, actions.join());
  }

  private async loseFrozen(): Promise<void> {
    const { code, owner } = await this.world.request('freeze', 'web');
    if (code !== 'success' || owner === undefined) return;
    this.held.add('service:web');
    this.world.powerOff(owner);
    await this.cluster.run(3000);
  }

  private async killOwner(): Promise<void> {
    this.world.killDaemon(this.world.status('db')!.owner!);
    await this.cluster.run(4000);
  }

  private async updateCalmly(): Promise<void> {
    const { world } = this;
    const before = world.actions.length;
    const { behaviour } = world;
    world.behaviour = ({ action }) => (action === 'stop' ? { afterMs: 50 } : 'works');
    this.isMoved = !this.isMoved;
    world.configure(this.rm, [1], 100);
    await this.cluster.run(300);
    if (world.actions.length > before) this.violate(UPDATE, `before all nodes had it: ${world.actions.at(-1)}`);
    world.configure(this.rm, [...this.nodeIds], 100);
    await world.settle();
    world.behaviour = behaviour;
    const actions = world.actions.slice(before);
    if (actions.length !== 2 || !actions.every((one) => one.includes('moved'))) this.violate(UPDATE, actions.join());
  }

  private async holdOverRestart(): Promise<void> {
    const { world, nodeIds, random } = this;
    const name = random.pick(NAMES)!;
    await world.request(random.pick(['disable', 'freeze'] as const)!, name);
    this.held.add(name);
    const hasPower = random.chance(0.5);
    for (const node of nodeIds) world[hasPower ? 'killDaemon' : 'powerOff'](node);
    const { behaviour } = world;
    world.behaviour = (call) => (call.action === 'probe' ? { afterMs: 1 + random.below(200) } : behaviour(call));
    world.start(...nodeIds);
    await world.settle();
    await this.cluster.run(500);
    world.behaviour = behaviour;
  }

  private async failStop(): Promise<void> {
    const { world } = this;
    const { behaviour } = world;
    world.behaviour = (call) => (call.action === 'stop' ? 'fails' : 'works');
    await world.request('relocate', 'web');
    await world.settle();
    world.behaviour = behaviour;
  }

  private fault(): void {
    const { world, random, nodeIds, cluster, paused } = this;
    const running = [...world.up].filter((node) => !paused.has(node));
    const victim = random.pick(running);
    if (victim === undefined) return world.start(...nodeIds);
    const name = random.pick(NAMES)!;
    const request = (): void => {
      const action = random.pick(ACTIONS)!;
      if (action === 'enable' || action === 'unfreeze') this.held.delete(name);
      void world.ask({ action, service: name, nodeId: random.pick([0, ...nodeIds]) }, victim);
    };
    const faults = [
      ...[request, request, request, request],
      () => world.powerOff(victim),
      () => world.killDaemon(victim),
      () => [world.killDaemon(victim), world.start(victim)],
      () => nodeIds.forEach((node) => [world.killDaemon(node), paused.delete(node), world.start(node)]),
      () => [paused.add(victim), cluster.pause(victim)],
      () => this.resume(),
      () => this.part([victim]),
      () => this.part(nodeIds.filter(() => random.chance(0.5))),
      () => cluster.block([victim], nodeIds),
      () => cluster.partition(),
      () => world.start(...nodeIds),
      () => (world.canFence = !world.canFence),
      () => world.resources.get(victim)!.delete(random.pick([...world.resources.get(victim)!])!),
      () => this.update(),
      () => void world.ask({ action: 'freeze', service: name }, victim),
    ];
    random.pick(faults)!();
    for (const node of paused) if (!world.up.has(node)) paused.delete(node);
  }

  /** A host that is down may have resources that only the old configuration names. */
  private update(): void {
    if (this.world.up.size < this.nodeIds.length || this.paused.size > 0) return;
    this.isMoved = !this.isMoved;
    this.world.configure(this.rm);
  }

  private resume(): void {
    for (const node of this.paused) if (this.world.up.has(node)) this.cluster.resume(node);
    this.paused.clear();
  }

  /** Ends all faults, does what an operator must do, and waits until all services run. */
  private async repair(): Promise<void> {
    const { world, nodeIds, cluster } = this;
    this.isCalm = world.canFence = true;
    cluster.partition();
    this.resume();
    for (let round = 0, calm = 0; calm < 2; round++) {
      world.start(...nodeIds);
      await cluster.run(round < 20 ? 600 : 5000);
      if (world.up.size < nodeIds.length) continue;
      const { services, nodes } = world.engine().status;
      if (round > 60) throw new Error(`not all run: ${services.map(({ state, reason }) => `${state} (${reason})`)}`);
      const isUp = services.every(({ state, frozen, name }) => state === 'started' && !frozen && this.runs(name));
      calm = isUp && services.length > 0 && nodes.every(({ state }) => state === 'ready') ? calm + 1 : 0;
      for (const { name, state, frozen, reason } of services) {
        const ask = (action: ServiceAction): void => void world.ask({ action, service: name });
        this.held.delete(name);
        if (frozen) ask('unfreeze');
        else if (state === 'failed') ask('disable');
        else if (state === 'disabled' || /^no node could|^it was stopped by/.test(reason)) ask('enable');
      }
    }
    const views = new Set(nodeIds.map((node) => JSON.stringify(world.engine(node).status.services)));
    if (views.size > 1) this.violate(AGREE, [...views].join(' and '));
  }

  private runs(name: string): boolean {
    const id = name.replace('service:', 'script:');
    return this.world.nodesWith(id).join() === `${this.world.status(name)!.owner}`;
  }

  private called({ action, id, node, at }: Call): Behaviour {
    const text = `${id} starts on node ${node} at ${Math.round(at)} ms`;
    if (action === 'start' && this.held.has(id.replace('script:', 'service:'))) this.violate(FLAGS, text);
    const hasStartedDb = (call: Call): boolean =>
      call.action === 'start' && call.id === 'script:db' && call.at <= at - AGENT_MS;
    if (action === 'start' && id === 'script:app' && !this.world.calls.some(hasStartedDb))
      this.violate(PLACE, `${text}, before its dependency`);
    if (action === 'start' && id === 'script:db' && node !== 2 && node !== 3) this.violate(PLACE, text);
    if (this.isCalm || !this.random.chance(action === 'status' ? 0.03 : 0.2)) return 'works';
    const behaviour = this.random.pick(FAULTY)!;
    // Only timeouts that the configuration asks for are enforced.
    return behaviour === 'hangs' && id === VM ? 'fails' : behaviour;
  }
}

export function runManager(seed: number): Promise<ServiceRunResult> {
  return new ManagerRun(seed).play(END);
}
