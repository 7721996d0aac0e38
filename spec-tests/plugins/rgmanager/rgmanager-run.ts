import type { ClusterElement } from 'chorale/sdk';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import type { ServiceAction } from '../../../plugins/rgmanager/types.js';
import { AGENT_MS, ManagerCluster, domain, element, script, service, type Behaviour, type Call } from './cluster.js';
import { crash } from './scenario.js';
import { recordsOf } from '../../support/sim/faulty-records.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const ONE = 'rgmanager: no resource runs on two nodes';
const QUORUM = 'rgmanager: a node without quorum stops its services';
const FLAGS = 'rgmanager: a disabled or frozen service does not start';
const PLACE = 'rgmanager: a service starts only where it may';
const UPDATE = 'rgmanager: an update changes only what has changed';
const RECOVERY = 'rgmanager: a failure is handled by the recovery policy';
const DEPEND = 'rgmanager: a service stops with its hard dependency';
const AGREE = 'rgmanager: all nodes show what runs';
const LEFT = 'rgmanager: nothing runs that the configuration does not have';
const STANDBY = 'rgmanager: a node that does not hold a service blocks no other';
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
  /** The file of one script, and the name of the service that has another. */
  private address = 'a';
  private extra = 'service:x';
  private readonly hasFence: boolean;

  constructor(private readonly seed: number) {
    super();
    this.random = new Random(seed, 'rgmanager');
    this.hasFence = seed % 5 !== 0;
    this.world = new ManagerCluster({
      rm: this.rm,
      seed,
      nodes: seed % 4 === 0 ? 5 : 3,
      hasFence: this.hasFence,
      verifiesStops: true,
      keepsBootId: seed % 3 === 0,
    });
    this.cluster = this.world.cluster;
    this.nodeIds = this.world.ids;
    this.world.behaviour = (call) => this.called(call);
  }

  /** An update moves one resource between two services. */
  private get rm(): ClusterElement[] {
    const timeouts = ['start', 'stop', 'status'].map((name) => element('action', { name, depth: '*', timeout: '4' }));
    const limited = (name: string, file = name): ClusterElement => {
      const [, attributes, actions] = script(name, { __enforce_timeouts: '1', file: `/etc/init.d/${file}` });
      return element('script', attributes, ...actions, ...timeouts);
    };
    const moved = (isHere: boolean) => (isHere ? [limited('moved')] : []);
    return [
      domain({ ordered: '1', restricted: '1' }, 3, 2),
      service('app', { depend: 'service:db' }, limited('app')),
      service(
        'web',
        { max_restarts: '1', restart_expire_time: '60' },
        limited('web'),
        limited('address', this.address),
        ...moved(!this.isMoved),
      ),
      service('db', { domain: 'd', recovery: 'relocate' }, limited('db'), ...moved(this.isMoved)),
      service(this.extra.slice('service:'.length), {}, limited('extra', this.extra.slice('service:'.length))),
      element('vm', { name: 'guest', xmlfile: '/etc/guest.xml' }),
    ];
  }

  protected async go(): Promise<void> {
    const { world, random } = this;
    world.start(...this.nodeIds);
    await this.repair();
    if (this.seed % 8 === 7) await this.moveWhileDown();
    for (const scene of [this.updateCalmly, this.failStop, this.holdOverRestart, this.loseQuorum, this.killOwner]) {
      if (random.chance(0.4)) continue;
      await scene.call(this);
      await this.repair();
    }
    for (const scene of [
      this.stopDuringStart,
      this.confuseStandby,
      this.editWhileDown,
      this.failBeforeFencing,
      this.restartDead,
      this.leaveFrozen,
    ]) {
      if (random.chance(0.5)) continue;
      const { behaviour } = world;
      await scene.call(this);
      world.behaviour = behaviour;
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

  private async stopDuringStart(): Promise<void> {
    const { world, cluster } = this;
    await world.request('disable', 'web');
    world.behaviour = ({ action, node }) =>
      action === 'start' && node === 1 ? { afterMs: 800, via: 'manager' } : 'works';
    void world.ask({ action: 'enable', service: 'web', nodeId: 1 });
    await cluster.until(() => world.nodesWith('script:web').length > 0, 'a start');
    if (this.random.chance(0.5)) return world.shutDown(1);
    await world.request('disable', 'web');
    await world.request('enable', 'web', 2);
  }

  /** The agent needs the service's storage, so on a standby it can neither check nor stop. */
  private async confuseStandby(): Promise<void> {
    const { world, random } = this;
    await world.request('relocate', 'web', 1);
    if (this.hasFence && random.chance(0.5)) world.powerOff(1);
    else await world.shutDown(1);
    await this.cluster.until(() => (world.status('web')!.owner ?? 1) !== 1, 'a failover');
    await world.settle();
    const code = random.pick([1, 2, 6]);
    world.behaviour = ({ node, id }) => (node === 1 && id === 'script:web' ? code : 'works');
    world.start(1);
    await world.settle();
    const result = await world.request('relocate', 'web');
    if (result.code !== 'success' || result.owner === 1) this.violate(STANDBY, result.text);
  }

  private async editWhileDown(): Promise<void> {
    const { world, random, nodeIds } = this;
    if (random.chance(0.5)) await world.request('freeze', random.pick(['web', 'db', this.extra]));
    const down = random.chance(0.3) ? [world.status('web')!.owner!] : [...nodeIds];
    world.canFence = false;
    for (const node of down) world.killDaemon(node);
    this.edit();
    world.configure(this.rm, down);
    world.behaviour = ({ action }) => (action === 'stop' ? { afterMs: 80 } : 'works');
    world.start(...down);
    await world.settle();
    world.configure(this.rm);
  }

  /** A resource moves to a service on another node. Its old copy stops slowly, and no probe sees it: only the start record has it. */
  private async moveWhileDown(): Promise<void> {
    const { world, nodeIds } = this;
    const { behaviour } = world;
    await world.request('relocate', 'web', 1);
    world.canFence = false;
    for (const node of nodeIds) world.killDaemon(node);
    this.isMoved = true;
    world.configure(this.rm, [...nodeIds]);
    world.behaviour = ({ action, node, id }) => {
      if (node !== 1 || id !== 'script:moved') return 'works';
      return action === 'probe' ? 7 : { afterMs: 1500 };
    };
    world.start(...nodeIds);
    await world.settle();
    world.behaviour = behaviour;
    await this.repair();
  }

  private edit(): void {
    const { random } = this;
    if (random.chance(0.6)) this.isMoved = !this.isMoved;
    if (random.chance(0.6)) this.address = this.address === 'a' ? 'b' : 'a';
    if (random.chance(0.4)) this.extra = this.extra === 'service:x' ? 'service:y' : 'service:x';
  }

  /** Only the node that was cut off knows of its failed stop. */
  private async failBeforeFencing(): Promise<void> {
    const { world, nodeIds, cluster } = this;
    if (!this.hasFence) return;
    await world.request('relocate', 'web', 3);
    world.behaviour = ({ action, node, id }) => (action === 'stop' && node === 3 && id === 'script:web' ? 1 : 'works');
    world.canFence = false;
    this.part([3]);
    await world.reaches('web', 'failed', undefined, 3);
    world.canFence = true;
    await cluster.until(() => !world.up.has(3), 'the fencing');
    await world.settle();
    for (const node of nodeIds) world.powerOff(node);
    cluster.partition();
    world.start(3);
    await cluster.run(this.random.pick([0, 2500]));
    world.start(...nodeIds);
    await world.settle();
    await cluster.run(1200);
    if (world.status('web')!.state !== 'started') this.violate(STANDBY, world.status('web')!.reason);
  }

  /** The other daemons restart too, and startup fencing trusts a watchdog that the owner has disarmed. */
  private async leaveFrozen(): Promise<void> {
    const { world } = this;
    if (!this.hasFence) return;
    const owner = (await world.request('freeze', 'web')).owner!;
    await world.shutDown(owner);
    const others = [...world.up];
    for (const node of others) world.killDaemon(node);
    world.presumed.add(owner);
    world.start(...others);
    await world.settle();
    await world.request('unfreeze', 'web');
    await world.settle();
    world.start(owner);
    await world.settle();
    world.presumed.clear();
  }

  /** The probe does not see what runs. */
  private async restartDead(): Promise<void> {
    const { world, nodeIds } = this;
    await world.request('relocate', 'db', 2);
    const answer = this.random.pick(['dead', 7] as const);
    world.behaviour = ({ action }) => (action === 'probe' ? answer : 'works');
    for (const node of nodeIds) world.killDaemon(node);
    world.start(...nodeIds);
    await world.settle();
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
    const code = this.random.pick([0, 1]);
    world.behaviour = (call) => (call.action === 'stop' ? code : 'works');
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
      () => (recordsOf(cluster.disk(victim)).trouble = random.pick(['full', 'hangs', undefined] as const)),
      () => void world.ask({ action: 'freeze', service: name }, victim),
    ];
    random.pick(faults)!();
    for (const node of paused) if (!world.up.has(node)) paused.delete(node);
  }

  private update(): void {
    if (this.paused.size > 0) return;
    this.edit();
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
    for (const node of nodeIds) recordsOf(cluster.disk(node)).trouble = undefined;
    for (let round = 0, calm = 0; calm < 2; round++) {
      if (world.duplicates.length > 0) throw new Error('a resource has run twice');
      world.start(...nodeIds);
      await cluster.run(round < 20 ? 600 : 5000);
      if (world.up.size < nodeIds.length) continue;
      const { services, nodes, warnings } = world.engine().status;
      if (round > 60) throw new Error(`not all run: ${services.map(({ state, reason }) => `${state} (${reason})`)}`);
      const isUp = services.every(({ state, frozen, name }) => state === 'started' && !frozen && this.runs(name));
      const isClear = !warnings.some((text) => /cannot run|no longer has/.test(text));
      calm = isUp && isClear && services.length > 0 && nodes.every(({ state }) => state === 'ready') ? calm + 1 : 0;
      for (const { name, state, frozen, reason } of services) {
        const ask = (action: ServiceAction): void => void world.ask({ action, service: name });
        this.held.delete(name);
        if (frozen) ask('unfreeze');
        else if (state === 'failed') ask('disable');
        else if (state === 'disabled' || /^no node could|^it was stopped by/.test(reason)) ask('enable');
      }
    }
    const wanted = [...NAMES, this.extra, 'script:moved', `script:${this.address}`].map((name) =>
      name.replace('service:', 'script:'),
    );
    const leftovers = (): string[] =>
      nodeIds.flatMap((node) => [...world.resources.get(node)!].filter((id) => !wanted.includes(id)));
    await cluster
      .until(() => leftovers().length === 0, 'the stops', 10_000)
      .catch(() => this.violate(LEFT, leftovers().join()));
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
    if (action === 'start' && id !== VM && typeof behaviour === 'object') return { ...behaviour, via: 'child' };
    // Only timeouts that the configuration asks for are enforced.
    return behaviour === 'hangs' && id === VM ? 'fails' : behaviour;
  }
}

export function runManager(seed: number): Promise<ServiceRunResult> {
  return new ManagerRun(seed).play(END);
}
