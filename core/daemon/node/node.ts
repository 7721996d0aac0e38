import type { Clock } from '../../base/clock.js';
import type { Entropy } from '../../base/entropy.js';
import type { LeaseBinding } from '../../base/leases.js';
import type { LoggerOf } from '../../base/logger.js';
import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import type { Stopwatch } from '../../base/stopwatch.js';
import type { Store } from '../../base/store.js';
import type { Witness } from '../../base/witness.js';
import { REJOIN_GUARD, QUORUM } from '../../host/contract/roles.js';
import type { Peer, Transport } from '../../totem/net/transport.js';
import { formatRingId, type Configuration, type RingId, type RingTuning, type TuningLimits } from '../../base/ring.js';
import type { LeaseStatus } from '../../totem/failure/leases.js';
import type { Packing } from '../../totem/pg/packing.js';
import type { RingParameters } from '../../totem/srp/parameters.js';
import type { SingleRing } from '../../totem/srp/single-ring.js';
import type { RingStatistics } from '../../totem/srp/statistics.js';
import type { ServingState } from '../../totem/wire/health-report.js';
import type { Capabilities } from '../../host/contract/capabilities.js';
import type { NodeAuthority } from '../../host/authority/node-authority.js';
import type { ClientHub } from '../../host/clients/client-hub.js';
import type { ClientGate, Credentials } from '../../host/contract/client-transport.js';
import { ClockScope } from '../../host/loading/clock-scope.js';
import { ExitCode, StartError } from '../../host/contract/errors.js';
import { loadInitial } from '../../host/loading/initial-load.js';
import { messageOf } from '../../base/errors.js';
import { connectLocally } from '../../host/clients/local-connection.js';
import { createTotem } from './create-totem.js';
import type { NodeOptions } from './node-options.js';
import type { NodeRates, NodeState, NodeStatus } from '../../client/protocol/node-status.js';
import { TotemOutbound } from './outbound.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import type { LoadRequest } from '../../host/loading/plugin-instance.js';
import { RateMeter } from './rate-meter.js';
import { ServiceHost } from '../../host/service-host.js';
import type { Totem } from '../../totem/totem.js';

/** A dump takes one turn of the event loop, which all of 100,000 locks would hold for longer than a lease. */
const MAX_DUMPED_ENTRIES = 10_000;

/** The maximum wait for the services' last messages when the node leaves. */
const LEAVE_TIMEOUT_MS = 500;
/** Rotations whose messages a node may hold at once: they are released when the token's aru has covered them in two. */
const ROTATIONS_KEPT = 4;

/** All dependencies of a node. It uses no globals, environment variables or files. */
export interface NodeBindings {
  /** Not opened yet; the node closes it. */
  readonly transport: Transport;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly store: Store;
  readonly loggerOf: LoggerOf;
  readonly options: NodeOptions;
  /** The services it starts with. */
  readonly plugins: readonly LoadRequest[];
  /** Capabilities that the node offers to plugins. */
  readonly capabilities?: Capabilities;
  /** Without it, an ended process is detected only by timeouts. The node opens and closes it. */
  readonly witness?: Witness | undefined;
  /** Without it, no ring that includes this node has leases. The node closes it. */
  readonly leases?: LeaseBinding | undefined;
  /** Times every call of a service, to log slow ones. It does not affect the node's behaviour. */
  readonly stopwatch?: Stopwatch;
}

/** The source of `stats.srp` and `stats.pg`. */
export interface RingCounters {
  readonly ring: Readonly<RingStatistics>;
  readonly packing: Packing['counters'];
  readonly transport: Transport['counters'];
  readonly available: number;
  readonly waiting: number;
}

/**
 * One node of a cluster: a `ServiceHost` on Totem, built from bindings. The daemon gives it sockets, files and the event loop;
 * the simulator gives it a virtual network, a virtual clock and a seed.
 */
export class ChoraleNode {
  readonly nodeId: number;
  /** @internal The errors of the optional plugins that could not be loaded. */
  readonly refusedPlugins: ReadonlyMap<LoadRequest, unknown>;
  /** Loads and unloads services, also while the node runs. */
  readonly host: PluginHost;
  readonly hub: ClientHub;
  private readonly bindings: NodeBindings;
  private readonly clock: ClockScope;
  private readonly ring: SingleRing;
  private readonly packing: Totem;
  private readonly services: ServiceHost;
  private readonly rates: RateMeter;
  private life: 'new' | 'running' | 'leaving' | 'left' | 'crashed' = 'new';
  private configuration: Configuration | undefined;
  private peers: readonly Peer[];
  /** Frames delivered before that configuration. */
  private deliveredBefore = 0;

  /** Throws a StartError if a plugin cannot be loaded; the transport is closed then. */
  constructor(bindings: NodeBindings) {
    this.bindings = bindings;
    this.nodeId = bindings.options.nodeId;
    this.clock = new ClockScope(bindings.clock);

    const { options } = bindings;
    const { littleEndian = true } = options;
    ({ ring: this.ring, totem: this.packing } = createTotem(
      { ...bindings, clock: this.clock },
      {
        ballotOf: (members) => this.host.ballot(members),
        servingState: () => this.servingState(),
        mustRejoinAtOnce: () => this.host.runningEngine(REJOIN_GUARD)?.mustRejoinAtOnce === true,
      },
    ));
    // Before the host's listener, so that services find the node in its new configuration.
    this.packing.onConfiguration((configuration) => {
      if (configuration.kind !== 'regular') return;
      this.configuration = configuration;
      this.deliveredBefore = this.ring.statistics.messagesDelivered;
    });
    const { nodeId, name, peers } = options;
    const identity = { nodeId, name, address: peers.find((peer) => peer.nodeId === nodeId)?.address };
    this.peers = peers;
    // A node that starts without peers may have no nodelist, and then has as peers only the nodes that it has met.
    const nodes = (): number[] => (peers.length > 1 ? this.peers.map((peer) => peer.nodeId) : []);
    this.services = new ServiceHost({
      ...bindings,
      ring: this.packing,
      identity,
      nodes,
      outbound: new TotemOutbound(this.ring, this.packing, () => this.state === 'operational'),
      leaveRing: () => this.packing.leave(),
      simulatedSteps: options.simulatedSteps,
      clock: this.clock,
      littleEndian,
    });
    this.host = this.services.plugins;
    this.hub = this.services.hub;
    this.rates = new RateMeter(this.clock, () => ({
      sent: this.packing.counters.sent,
      delivered: this.packing.counters.delivered,
      retransmitted: this.ring.statistics.retransmitted,
      tokens: this.ring.statistics.tokensReceived,
    }));
    this.refusedPlugins = this.whileStarting(() => loadInitial(this.host, bindings.plugins));
  }

  /**
   * Starts the services and begins to form a ring as soon as the network interface is up. Throws a StartError if
   * something cannot start; the node is stopped then.
   */
  start(): void {
    if (this.life !== 'new') throw new Error('a node can be started only once; create a new one');
    this.life = 'running';
    this.packing.start();
    this.whileStarting(() => this.services.start());
    this.rates.start();
  }

  /**
   * Leaves gracefully: the services stop and may send last messages, then the other nodes are notified and form a new ring at once. A
   * second call is harmless.
   */
  async leave(): Promise<void> {
    if (this.life === 'new') this.shutDown('left');
    if (this.life !== 'running') return;
    this.life = 'leaving';
    const sentBefore = this.packing.counters.sent;
    this.services.stop();
    if (this.packing.counters.sent > sentBefore) await this.lastMessagesSent();
    if (this.life === 'leaving') this.farewell();
  }

  /** The second half of `leave`, after the services' last messages have been sent. */
  protected farewell(): void {
    this.life = 'left';
    this.packing.leave();
    this.clock.close();
  }

  /** Stops without notifying anyone, like a killed process. */
  crash(): void {
    if (this.life !== 'left' && this.life !== 'crashed') this.shutDown('crashed');
  }

  /** New tunables and nodes of the cluster, after a reload of the configuration. */
  reconfigure(peers: readonly Peer[], parameters: RingParameters): void {
    this.peers = peers;
    this.bindings.transport.setPeers(peers);
    this.ring.reconfigure(
      parameters,
      peers.map((peer) => peer.nodeId),
    );
  }

  /** @internal */
  get authority(): NodeAuthority {
    return this.services.authority;
  }

  /** @internal A node that may take part, whether or not a nodelist names it. */
  peer(nodeId: number): Peer | undefined {
    return this.peers.find((peer) => peer.nodeId === nodeId);
  }

  /** Re-forms the ring with the same members, so that all services synchronize again. */
  reform(): void {
    this.ring.reform();
  }

  /** The entry point for client transports. */
  get clients(): ClientGate {
    return this.hub;
  }

  /** Connects an in-process client. Throws a CsError if the service does not accept clients now. */
  connect(service: string, credentials: Credentials = { pid: 0, uid: 0, gid: 0 }): ServiceConnection {
    return connectLocally(this.clients, service, credentials, this.clock, () => this.state === 'left');
  }

  /** Both events of every membership change, after the services have seen them. */
  onConfiguration(listener: (configuration: Configuration) => void): void {
    this.services.onConfiguration(listener);
  }

  /** Called each time that all services are synchronized. */
  onSynchronized(listener: () => void): void {
    this.services.onSynchronized(listener);
  }

  get state(): NodeState {
    if (this.life === 'new' || this.life === 'crashed') return this.life;
    if (this.life !== 'running') return 'left';
    if (this.ring.phase !== 'operational') return this.ring.phase;
    if (this.configuration === undefined) return 'waiting';
    return this.services.sync.running ? 'synchronizing' : 'operational';
  }

  /** The last regular configuration. */
  get members(): readonly number[] {
    return this.configuration?.members ?? [];
  }

  /** The ring whose messages this node delivers now; undefined before the first. */
  get orderedRing(): Pick<Configuration, 'ringId' | 'members'> | undefined {
    return this.configuration;
  }

  /** Frames delivered on that ring so far: each has the same number on every member. */
  get delivered(): number {
    return this.ring.statistics.messagesDelivered - this.deliveredBefore;
  }

  /** Whether the local address is on an interface that is up. */
  get interfaceUp(): boolean {
    return this.ring.interfaceUp;
  }

  /** The current limits: frame memory that the node's queues occupy is not available for receiving. */
  get tuningLimits(): Required<TuningLimits> | undefined {
    const { options, transport } = this.bindings;
    if (options.tuning === undefined) return undefined;
    const { windowLeast, windowMost, maxMessagesMost } = options.tuning;
    const maxWindow = Math.max(windowLeast, Math.min(windowMost, Math.floor(transport.frames.free / ROTATIONS_KEPT)));
    return {
      ...options.tuning,
      windowMost: maxWindow,
      maxMessagesMost: Math.min(maxMessagesMost, maxWindow),
    };
  }

  get littleEndian(): boolean {
    return this.bindings.options.littleEndian ?? true;
  }

  get framesRequested(): number {
    return this.ring.statistics.retransmitRequests;
  }

  /** @internal */
  get rotationMs(): number {
    return this.ring.statistics.rotationMs;
  }

  get isIdle(): boolean {
    return this.ring.isIdle;
  }

  /** The duration of this ring's leases; 0: it has none. */
  get promiseMs(): number {
    return this.ring.promiseMs;
  }

  /** The state of failure detection, and the duration and causes of the last membership change. */
  get failover(): Pick<SingleRing, 'watches' | 'changeTookMs' | 'causes'> {
    return this.ring;
  }

  /** @internal See `SingleRing.changeSyncMs`. */
  get changeSyncMs(): number {
    return this.ring.changeSyncMs;
  }

  /** @internal The faulty paths, and the nodes that are slow or wait. */
  get health(): SingleRing['health'] {
    return this.ring.health;
  }

  /** @internal See `SingleRing.relaysChanged`. */
  relaysChanged(relays: Iterable<readonly [number, number]> | null): void {
    this.ring.relaysChanged(relays);
  }

  get leaseStatus(): LeaseStatus | undefined {
    return this.ring.leaseStatus;
  }

  /** Applies the flow control that the members of this ring have agreed on. */
  tune(ringId: RingId, tuning: RingTuning): void {
    this.ring.tune(ringId, tuning);
  }

  /** The negotiated windows, which replace the configured ones; undefined without an agreement. */
  get tuning(): RingTuning | undefined {
    return this.ring.phase === 'operational' ? this.ring.tuning : undefined;
  }

  /** The windows in use, agreed or configured. */
  get window(): RingTuning {
    const { windowSize, maxMessages } = this.tuning ?? this.ring.parameters;
    return { windowSize, maxMessages };
  }

  get status(): NodeStatus {
    return {
      nodeId: this.nodeId,
      state: this.state,
      ...(this.configuration === undefined ? {} : { ringId: formatRingId(this.configuration.ringId) }),
      members: this.members,
      rotationMs: this.ring.statistics.rotationMs,
      ...(this.ring.trouble === undefined ? {} : { trouble: this.ring.trouble }),
      tuning: { agreed: this.tuning !== undefined, ...this.window },
      rates: this.rates.rates as unknown as NodeRates,
      services: this.host.status,
    };
  }

  /** The counters of ring, packing and transport, and the used and free slots of the send queue. */
  get ringCounters(): RingCounters {
    const { statistics, available, waiting } = this.ring;
    const { transport } = this.bindings;
    return { ring: statistics, packing: this.packing.counters, transport: transport.counters, available, waiting };
  }

  /** Everything, as plain data: for a state dump and for tests. A service may shorten its lists to `maxEntries`. */
  dump(): Record<string, unknown> {
    return {
      status: this.status,
      ring: { ...this.ring.statistics },
      packing: { ...this.packing.counters },
      transport: { ...this.bindings.transport.counters },
      router: { ...this.services.router.counters },
      sync: this.services.sync.dump(),
      clients: this.hub.clientCount(),
      maxEntries: MAX_DUMPED_ENTRIES,
      services: Object.fromEntries(
        this.host.services.map((service) => [service.name, service.dump(MAX_DUMPED_ENTRIES)]),
      ),
    };
  }

  private servingState(): ServingState {
    if (this.host.engine(QUORUM)?.quorate !== true) return 'inquorate';
    const durable = this.host.services.flatMap(({ running, durability }) => (running && durability?.status) || []);
    if (durable.some(({ state, canCommit }) => state === 'unavailable' || canCommit === false)) return 'blocked';
    // The members do not announce a disk that hangs, so none of them knows whether enough others work.
    if (durable.some(({ disk }) => disk === 'slow')) return 'blocked';
    return durable.every(({ state }) => state === 'serving') ? 'serving' : 'recovering';
  }

  private lastMessagesSent(): Promise<void> {
    return new Promise((resolve) => {
      const deadline = this.clock.timer(resolve);
      deadline.start(LEAVE_TIMEOUT_MS);
      const check = (): void => {
        if (this.ring.awaitsSequencer) return this.services.router.whenRoom(check);
        deadline.stop();
        resolve();
      };
      this.services.router.whenRoom(check);
    });
  }

  private whileStarting<T>(step: () => T): T {
    try {
      return step();
    } catch (error) {
      this.shutDown('crashed');
      throw new StartError(ExitCode.SERVICE_ENGINE, messageOf(error), { cause: error });
    }
  }

  private shutDown(life: 'left' | 'crashed'): void {
    this.life = life;
    this.services.release();
    this.clock.close();
    this.bindings.transport.close();
    this.bindings.witness?.close();
    this.bindings.leases?.close();
  }
}
