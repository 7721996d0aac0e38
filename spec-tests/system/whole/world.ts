import type { SimulatedProcess } from 'chorale/testing';
import { messageOf } from '../../../core/base/errors.js';
import { acceptLoss } from '../../../core/daemon/accept-loss.js';
import { LISTENING_MS } from '../../../core/replication/durable/founding.js';
import type { QuorumEngine } from '../../../core/services/quorum/engine.js';
import { type MachineCluster, configure } from '../../../core/sdk/testing/configured/cluster.js';
import type { SimDaemon } from '../../../core/sdk/testing/configured/daemon.js';
import { RESOURCE } from '../../plugins/fence/search/configuration.js';
import type { ProductAction, Setting } from '../../plugins/fence/search/history.js';
import { Host } from '../../plugins/fence/search/host.js';
import { Property as Fencing } from '../../plugins/fence/search/properties.js';
import { QuickCluster } from '../../plugins/fence/search/quick-cluster.js';
import { perform } from '../../plugins/fence/search/steps.js';
import { type Log, World } from '../../plugins/fence/search/world.js';
import { Property as Procedures } from '../procedures/simulated/properties.js';
import { unequalDistances } from '../sim/cluster-run.js';
import { PROGRAM, SECOND } from './amf-operator.js';
import { Clients } from './clients.js';
import { fileOf, isExposed, kindOf, openaisConfOf } from './configuration.js';
import { type Operator, operatorOf } from './operator.js';
import { Property } from './properties.js';
import { registers } from './registers.js';
import { ServingRing } from './serving-ring.js';

const POLL_MS = 250;
const SERVICE_MS = 120_000;
const LOSS_MS = 6000;
const AGENT_MS = 200;
const LOADING_MS = 2000;
const NEED_ALL_CHANGES: readonly string[] = [
  Procedures.DURABLE,
  Procedures.MEMORY,
  Property.DEPLOYED,
  Property.UNIQUE,
  Property.EFFECT_ONCE,
  Property.EFFECT_RESULT,
];

/** Promises settle before any time passes, because a late client would hide a wrong order. */
class ExactCluster extends QuickCluster {
  protected override readonly batchMs = 0;
}

export async function wholeWorld(setting: Setting, log?: Log): Promise<WholeWorld> {
  const { seed } = setting;
  const cluster = await configure(ExactCluster, fileOf(setting), {
    seed,
    directory: '/etc/cluster',
    effects: { registers: { insert: (context, number) => world.clients.effects.run(context, number) } },
    ...(seed % 3 !== 0 && unequalDistances(seed)),
    ...(kindOf(setting) !== 'init' && { plugins: () => [registers()] }),
    ...(log && { log }),
  });
  if (kindOf(setting) === 'openais')
    for (const id of cluster.nodeIds)
      cluster.machine(id).configuration = openaisConfOf(setting, id, !isExposed(setting));
  const world: WholeWorld = new WholeWorld(setting, cluster, log);
  return world;
}

/** The fence search's world with whole daemons, their clients, and an operator. */
export class WholeWorld extends World<WholeHost> {
  declare readonly cluster: MachineCluster & QuickCluster;
  readonly clients: Clients = new Clients(this);
  readonly operator: Operator;
  readonly serving = new ServingRing(this);
  private changedAt = 0;
  private hasAcceptedLoss = false;
  /** The commands that have not been answered. */
  private readonly commands = new Set<{ readonly name: string }>();

  constructor(setting: Setting, cluster: MachineCluster & QuickCluster, log: Log | undefined) {
    super(setting, cluster, log, (world, id) => new WholeHost(world as WholeWorld, id));
    this.operator = operatorOf(setting, cluster);
    const timer = this.clock.timer(() => {
      timer.start(POLL_MS);
      for (const host of this.hosts) host.noteLoneService();
    });
    if (setting.size === 2) timer.start(POLL_MS);
  }

  override setUp(): Promise<void> {
    return this.clients.outages.during(async () => {
      for (const host of this.setting.seed % 8 < 4 ? this.hosts : this.hosts.toReversed()) host.start();
      await this.cluster.formed(...this.cluster.nodeIds);
      await this.operator.setUp();
      await this.awaitService();
      this.serving.servedWhole();
    });
  }

  /** From the first fault or stop on, only safety is promised to the clients, until all hosts are repaired. */
  override changed(): void {
    super.changed();
    this.changedAt = this.now;
    this.serving.changed();
    for (const host of this.hosts) if (!host.isPortOpen && this.clients.holdsMemory(host)) this.clients.hostLost(host);
    this.clients.effects.noteFaults();
    if (this.hosts.some((host) => !host.isRunning || host.isImpaired || host.daemon!.isStopping)) this.beginOutage();
  }

  override performOnProduct(action: ProductAction, host: Host): void {
    if (action === 'loss') return this.losePackets();
    if (!host.takesCommands) return;
    const { clients, commands } = this;
    const command = { name: `${action} ${host.id}` };
    const [number, wasAlone] = [++clients.commandCount, commands.size === 0];
    commands.add(command);
    void this.operator[action](host.id)
      .catch((error: unknown) => {
        const text = `${command.name} fails: ${messageOf(error)}`;
        this.note(text);
        const isUndisturbed = wasAlone && number === clients.commandCount && !clients.outages.isOngoing;
        // The command repeats a request that gets this answer.
        if (isUndisturbed && Object(error).spec !== 'SA_AIS_ERR_TRY_AGAIN') clients.violate(Property.COMMANDS, text);
      })
      .finally(() => commands.delete(command));
  }

  daemonExited(host: Host, exited: SimDaemon): void {
    this.observer.performing('kill');
    host.kill();
    const running = this.hosts.flatMap(({ process }) => (process?.isRunning ? process : []));
    if (this.operator.remedyExit?.(exited, running) !== true)
      this.clients.violate(
        Property.STAYS_UP,
        `the daemon of n${host.id} has ended: ${exited.exit?.reason ?? 'it gave no reason'}`,
      );
  }

  override unservedClients(): string[] {
    const ring = this.serving.hosts;
    const unserved = this.clients.unservedOn(ring, this.changedAt);
    if (ring.length === this.hosts.length && unserved.length === 0) this.serving.servedWhole();
    return unserved;
  }

  override givesUp(absent: Host): void {
    const { hasGoneOnAlone, knowsPeerIsOff } = this.host(absent.id);
    this.hasAcceptedLoss ||= hasGoneOnAlone;
    if (hasGoneOnAlone && knowsPeerIsOff) this.empty(absent);
  }

  /** The manual says to empty a host that could serve its own state beside the accepted one. */
  empty(host: Host): void {
    perform(this, 'power', host);
    perform(this, 'wipe', host);
  }

  /** Only half of a pair, or a ring with a new disk, may have to wait for a host that is off. */
  override acceptLosses({ id, daemon, ring }: Host): void {
    const { authority, host } = daemon!.node;
    const absent = this.hosts.filter((one) => !ring.includes(one));
    const hasNewDisk = ring.some((one) => one.hasNewDisk);
    if (this.hosts.length !== 2 && !hasNewDisk) return;
    if (!authority.obstacle?.includes('chorale accept-loss') || !daemon!.mayStartWork) return;
    if (this.setting.method === 'none' && absent.some(({ hasPower }) => hasPower)) return;
    this.note(`accept-loss on ${id}`);
    this.hasAcceptedLoss ||= hasNewDisk;
    for (const one of absent) {
      this.givesUp(one);
      const { hasGoneOnAlone, hasStoppedWithPeer } = this.host(one.id);
      if (hasGoneOnAlone || hasStoppedWithPeer) this.empty(one);
    }
    const accept = (): void => {
      if (this.host(id).daemon !== daemon) return;
      for (const { name, durability } of host.services) if (durability) acceptLoss(host, name).catch(() => undefined);
    };
    accept();
    // The status names a deployed service only when the service of the deployments serves again.
    this.host(id).machine.after(LOADING_MS, accept);
  }

  override repeatFailedReload(): void {
    this.operator.repeatFailedReload?.(this.hosts.flatMap(({ process }) => (process?.isRunning ? process : [])));
  }

  override hasOnlyNewDisks(ring: readonly Host[]): boolean {
    return ring.every(({ hasNewDisk }) => hasNewDisk);
  }

  override isWaived(property: string): boolean {
    return this.hasAcceptedLoss && NEED_ALL_CHANGES.includes(property);
  }

  override async verify(): Promise<void> {
    if (await this.awaitService()) await this.cluster.settled(this.clients.verify());
  }

  private async awaitService(): Promise<boolean> {
    for (const since = this.now; ; await this.cluster.run(POLL_MS)) {
      // The files of openais have their host's id and address.
      const files = new Set(this.hosts.map(({ machine }) => machine.configuration.replace(/^totem.*mcastaddr/s, '')));
      const missing = [
        ...this.clients.unserved(since),
        ...[...this.commands].map(({ name }) => `the answer to "${name}"`),
        ...(files.size > 1 ? ['one file'] : []),
        ...this.hosts.flatMap(({ id, daemon }) =>
          (daemon?.node.host.services ?? []).flatMap(({ name, running }) => (running ? [] : `${name} on n${id}`)),
        ),
      ];
      if (missing.length === 0) return true;
      if (this.now - since < SERVICE_MS) continue;
      this.clients.violate(Property.SERVES, `it lacks ${missing.join(', ')}`);
      return false;
    }
  }

  private losePackets(): void {
    this.beginOutage();
    this.serving.disturbed();
    this.cluster.lose(0.01);
    this.clock.timer(() => this.cluster.lose(0)).start(LOSS_MS);
  }

  private beginOutage(): void {
    const { outages } = this.clients;
    if (!outages.isOngoing) void outages.during(() => new Promise(() => undefined));
  }
}

/** A host whose daemon boots from its file, and runs installed agents through the process helper. */
class WholeHost extends Host {
  process: SimDaemon | undefined;
  /** It has served on a ring of its own, and its peer has not caught up since. */
  hasGoneOnAlone = false;
  /** It then had a proof that the other half of its pair had stopped, so it can also start alone. */
  knowsPeerIsOff = false;
  /** It has last left a pair that stopped as a whole, after which the tie breaker can start alone. */
  hasStoppedWithPeer = false;
  /** Its disk is new, it has met no other host since, and its file does not say that there are any. */
  private mayBeginCluster = false;
  private hasSecond = false;
  private isStarting = false;

  constructor(
    protected override readonly world: WholeWorld,
    id: number,
  ) {
    super(world, id, world.cluster.machine(id));
    this.machine.install(RESOURCE, (agent) => this.resource.serve(agent));
    this.machine.install(SECOND, (agent) => this.serveSecond(agent));
    this.machine.install(PROGRAM, () => this.checkProgram());
  }

  private get servesWithPeer(): boolean {
    const node = this.daemon?.node;
    if (node?.members.length !== 2 || !node.authority.mayDecide) return false;
    return node.host.services.every(
      ({ durability }) => durability === undefined || durability.status.state === 'serving',
    );
  }

  /** Each durable service has its own epochs, so one may have a proof that the node's authority lacks. */
  noteLoneService(): void {
    const node = this.daemon?.node;
    if (this.world.hosts.every((host) => host.servesWithPeer)) this.hasGoneOnAlone = false;
    if (this.hasGoneOnAlone || node?.members.length !== 1) return;
    this.hasGoneOnAlone = node.host.services.some(({ durability }) => durability?.status.state === 'serving');
  }

  /** A graceful stop ends with this call too, after the process has left by itself. */
  override kill(): void {
    const { clients, hosts } = this.world;
    if (hosts.length === 2 && hosts.every(({ daemon }) => daemon?.isStopping))
      for (const host of hosts) host.hasStoppedWithPeer = true;
    if (this.process?.isRunning) {
      clients.effects.hostFailed(this);
      clients.hostLost(this);
    }
    super.kill();
  }

  override powerOff(): void {
    super.powerOff();
    this.world.clients.lasting.end(this);
    this.hasSecond = false;
  }

  override thaw(): void {
    super.thaw();
    this.machine.after(AGENT_MS, () => this.checkProgram());
  }

  override replaceDisk(): void {
    this.world.clients.hostLost(this);
    super.replaceDisk();
    this.hasGoneOnAlone = this.hasStoppedWithPeer = false;
    this.mayBeginCluster = this.world.setting.rule === 'no_provider';
  }

  protected startDaemon(): void {
    if (this.isStarting || (this.process?.exit !== undefined && this.world.operator.remedies)) return;
    this.isStarting = true;
    this.runDaemon().catch((error: unknown) => this.world.clients.violate(Fencing.NO_ERROR, messageOf(error)));
  }

  private async runDaemon(): Promise<void> {
    const { cluster, clients } = this.world;
    await cluster.start(this.id);
    this.isStarting = false;
    this.daemonStarted();
    this.process = cluster.daemon(this.id);
    const [daemon, { ended }] = [this.daemon!, this.process];
    this.world.operator.daemonStarted?.(this.process);
    // A loss of quorum may last only for one synchronization.
    (daemon.node.host.service('quorum')!.engine as QuorumEngine).onReport(({ quorate }) => {
      if (quorate) return;
      clients.effects.hostFailed(this);
      this.world.serving.lostQuorum(daemon);
    });
    const { node } = daemon;
    node.authority.viewFor({ run: (_, listener) => listener(), onEnd: () => undefined }).follow(() => {
      // Without a provider, only the authority reports such a loss.
      clients.effects.noteFaults();
      if (!node.authority.mayDecide) return;
      const isAlone = node.members.length === 1;
      // A pair decides together before its peer has fetched the changes, so only `noteLoneService` can tell when that is done.
      this.hasGoneOnAlone = isAlone || (this.hasGoneOnAlone && this.world.hosts.length === 2);
      this.hasStoppedWithPeer &&= daemon.isStopping;
      // The proof outlasts a restart, although the new daemon does not list it.
      this.knowsPeerIsOff ||= this.world.hosts.some(({ id }) => node.authority.isFenced(id));
      this.knowsPeerIsOff &&= isAlone;
    });
    void clients.begin(this, ended);
    if (this.mayBeginCluster) this.watchJoining(daemon);
    await ended;
    // A daemon can also exit by itself while it waits to stop.
    if (this.daemon !== daemon || (daemon.isStopping && this.process.exit === undefined)) return;
    this.world.daemonExited(this, this.process);
  }

  /** The manual says to start such a host only within reach of another one, so the operator takes any other start back. */
  private watchJoining(daemon: Host['daemon']): void {
    const timer = this.world.clock.timer(() => {
      if (this.daemon !== daemon) return;
      if (this.ring.length > 1) this.mayBeginCluster = false;
      else this.world.empty(this);
    });
    timer.start(LISTENING_MS - 1);
  }

  /** A host that hangs runs nothing, and must end its copy when it continues. */
  private checkProgram(): void {
    const { hosts, clients } = this.world;
    const runs = ({ machine }: Host): boolean =>
      !machine.isHung && machine.processes.some(({ command }) => command.program === PROGRAM);
    const copies = hosts.filter(runs).map(({ id }) => `n${id}`);
    if (copies.length > 1) clients.violate(Fencing.ONE_COPY, `${SECOND} runs on ${copies.join(' and ')}`);
  }

  private serveSecond(agent: SimulatedProcess): void {
    const { hosts, clients } = this.world;
    const [action] = agent.command.arguments!;
    if (action === 'start' || action === 'stop') clients.note(`the agent of ${SECOND} on n${this.id} runs "${action}"`);
    this.hasSecond ||= action === 'start';
    const copies = hosts.filter((host) => host.hasSecond && host.isPortOpen).map(({ id }) => `n${id}`);
    if (copies.length > 1) clients.violate(Fencing.ONE_COPY, `${SECOND} runs on ${copies.join(' and ')}`);
    this.machine.after(AGENT_MS, () => {
      if (action === 'stop' && agent.running) this.hasSecond = false;
      agent.exit(this.hasSecond ? 0 : ({ monitor: 7, status: 3 }[action] ?? 0));
    });
  }
}
