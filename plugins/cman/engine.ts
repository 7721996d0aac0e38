import {
  ipBytes,
  isPrivileged,
  type Ballot,
  type Client,
  type ClusterConf,
  type ClusterPorts,
  type Condition,
  type Configuration,
  type ConfigurationView,
  type Departure,
  type DepartureAnswer,
  type Machine,
  type MessageReceiver,
  type NodeControl,
  type PluginContext,
  type Processes,
  type QuorumRules,
  type QuorumSeat,
  type RequestHandler,
  type ServiceEngine,
  type Sockets,
  type SyncParticipant,
  type Timer,
} from 'chorale/sdk/engine';
import { SERVICE_IDS, responseMessage, type MessageView } from 'chorale/sdk/library';
import { withName } from 'chorale/sdk/internal';
import { serveCcs } from './ccs/server.js';
import { CMAN } from './conditions.js';
import { hasBit, setBit } from './libcman/fields.js';
import { confchgPacket, eventPacket } from './libcman/packet.js';
import { Reason } from './libcman/protocol.js';
import { CatchUp } from './model/catch-up.js';
import { commonPartOf, readConfiguration, type CmanConfiguration } from './model/configuration.js';
import { checkVotes, needsDeviceVotes } from './model/departure.js';
import { Membership } from './model/membership.js';
import {
  ADDRESS_BYTES,
  decodeAddress,
  decodeAnswer,
  decodeProposal,
  decodeTransition,
  encodeAddress,
  encodeLeave,
  encodeTransition,
  Notice,
  Parameter,
  textAt,
} from './model/messages.js';
import { ConfigurationUpdates, type Candidate, type UpdateDependencies } from './model/update.js';
import type { DiskStatus } from './qdisk/monitoring.js';
import { DISK_PORT } from './qdisk/program-output.js';
import { DiskSupervisor } from './qdisk/supervisor.js';
import { RingLink } from './ring-link.js';
import { Barriers } from './server/barriers.js';
import { Commands } from './server/commands.js';
import { Ports } from './server/ports.js';
import { servePrograms } from './server/program-sockets.js';
import { Program } from './server/program.js';
import { Shutdown } from './server/shutdown.js';

export const SERVICE = { id: SERVICE_IDS.cman, name: 'cman' } as const;

/** The offset of the payload, after the host's header. */
const HEADER = 16;
/** The directory in which libcman expects its sockets. */
const RUN_DIRECTORY = '/var/run';
/** A node that starts during a change of the configuration has the new file first, and waits this long for the members. */
const AHEAD_MS = 60_000;
/** The destination when there is no multicast address. */
const BROADCAST = Uint8Array.of(255, 255, 255, 255);

interface CmanUses {
  readonly control: NodeControl;
  readonly keys: ConfigurationView;
  readonly machineState: Machine;
  readonly seat: QuorumSeat;
  readonly sockets: Sockets;
  readonly clusterConf: ClusterConf;
  readonly processes: () => Processes | undefined;
}

/** cman: membership and quorum, and the libcman interface to both for the Red Hat cluster suite's programs. */
export class CmanEngine implements ServiceEngine, SyncParticipant, ClusterPorts {
  readonly id = SERVICE.id;
  readonly name = SERVICE.name;
  readonly priority = 1;
  readonly version = 0;
  readonly sync: SyncParticipant = this;
  readonly messages: readonly MessageReceiver[] = [(message, sender) => this.received(message, sender)];
  /** Request 0 carries libcman packets from clients on a Chorale connection. Replies are sent as events. */
  readonly requests: readonly RequestHandler[] = [(client, request) => this.asked(client, request)];
  readonly unanswered: ReadonlySet<number> = new Set([0]);

  private readonly keys: ConfigurationView;
  private readonly control: NodeControl;
  private readonly membership: Membership;
  private readonly link: RingLink;
  private readonly ports: Ports;
  private readonly barriers: Barriers;
  private readonly shutdown: Shutdown;
  private readonly commands: Commands;
  private readonly updates: ConfigurationUpdates;
  private readonly supervisor: DiskSupervisor;
  private readonly programs = new Set<Program>();
  private readonly clients = new Map<Client, Program>();
  private readonly portHolders = new Set<() => boolean>();
  private configuration: CmanConfiguration;
  private readonly catchUp: CatchUp;
  private readonly wait: Timer;
  private hasRing = false;
  private isIntroduced = false;
  /** The nodes that left in the last transitional configuration. */
  private left: readonly number[] = [];

  constructor(
    private readonly context: PluginContext,
    private readonly uses: CmanUses,
  ) {
    const { clock, log, machine, nodeId, ring } = context;
    this.control = uses.control;
    this.keys = uses.keys;
    this.configuration = readConfiguration(this.keys, this.tokenMs);
    this.link = new RingLink(ring);
    const nowUs = (): bigint => machine.epochNs() / 1000n;
    const send = (body: Uint8Array, target?: number): void => this.link.send(body, target);
    this.membership = new Membership(nodeId, machine.name, this.configuration, nowUs() / 1_000_000n, log, {
      send,
      decide: (report) => uses.seat.decide(report),
      stateChanged: () => this.notify(eventPacket(Reason.STATE_CHANGE, Number(this.membership.isQuorate))),
      isOutdated: (node) => this.catchUp.seen(node),
      introduce: () => this.introduceAgain(() => undefined),
      end: (cause) => this.end(cause),
      nowUs,
      nowMs: () => clock.now(),
    });
    this.ports = new Ports(this.link);
    this.barriers = new Barriers(this.membership, this.link, clock);
    this.shutdown = new Shutdown({
      clock,
      listeners: () => [...this.programs].filter(({ listens }) => listens),
      mayLeave: () => [...this.portHolders].every((mayLeave) => mayLeave()),
      timeoutMs: () => this.configuration.shutdownTimeoutMs,
      stopDaemon: () => this.control.leave('a program asked cman to leave the cluster'),
      announce: (reason, done) => {
        send(encodeLeave(reason));
        // A member that lacked the LEAVE when this node goes would lose its quorum. This message has no effect, but confirms the receipt.
        this.link.sendSafe(Uint8Array.of(Notice.PORT_STATUS, ...this.ports.bitmap));
        this.link.whenDone(done);
      },
    });
    const updating: UpdateDependencies = {
      nodeId,
      clock,
      log,
      membership: this.membership,
      link: this.link,
      inUse: () => ({
        version: this.configuration.version,
        text: commonPartOf(this.configuration),
        digest: this.configuration.digest,
      }),
      read: (done, file) => this.read(done, file),
    };
    this.updates = new ConfigurationUpdates(updating);
    this.wait = clock.timer(() => this.endWait());
    this.catchUp = new CatchUp({
      ...updating,
      retryMs: () => this.configuration.reloadRetryMs,
      caughtUp: () => this.introduceAgain(() => this.membership.configurationFailed(this.catchUp.isBehind)),
    });
    this.supervisor = new DiskSupervisor({
      nodeId,
      clock,
      log,
      store: context.store,
      processes: uses.processes,
      isConfigured: () => this.configuration.diskVotes !== undefined,
      isTaken: () =>
        this.ports.bound.has(DISK_PORT) || [...this.programs].some((one) => one === this.membership.device?.keeper),
    });
    this.commands = new Commands({
      disk: this.supervisor,
      clock,
      log: context.log,
      membership: this.membership,
      ports: this.ports,
      barriers: this.barriers,
      shutdown: this.shutdown,
      programs: this.programs,
      configuration: () => this.configuration,
      hasRing: () => this.hasRing,
      addressesOf: (id) => this.addressesOf(id),
      multicastAddress: () => ipBytes(String(this.keys.get('totem.interface.0.mcastaddr'))) ?? BROADCAST,
      link: this.link,
      updates: this.updates,
      end: (cause) => this.end(cause),
      nowUs,
    });
    this.control.takeReloads((done, file?: string) => this.updates.request(done, file));
  }

  start(): void {
    const { log, settings } = this.context;
    const directory = settings['run_dir'] ?? RUN_DIRECTORY;
    const { sockets } = this.uses;
    servePrograms(sockets, directory, log, {
      opened: (program) => void this.programs.add(program),
      asked: (program, request) => this.commands.do(program, request),
      closed: (program) => this.gone(program),
    });
    serveCcs(sockets, `${directory}/chorale-ccs`, () => this.uses.clusterConf.read(), log);
  }

  checkDeparture(departure: Departure): DepartureAnswer {
    return checkVotes(departure, this.membership, this.configuration.twoNode);
  }

  /** @internal */
  needsDeviceVotes(departure: Departure): boolean {
    const { membership, configuration, shutdown } = this;
    const hasDisk = membership.hasHadDevice || configuration.diskVotes !== undefined;
    return hasDisk && !shutdown.lowersQuorum && !shutdown.hasLeft && needsDeviceVotes(departure, membership);
  }

  /** @internal */
  get conditions(): Condition[] {
    const nodes = this.membership.differing.map(({ name }) => name).join(', ');
    const { version } = this.configuration;
    const wanted = this.catchUp.unavailableVersion;
    return [
      ...(wanted === undefined ? [] : [CMAN.raise('cman-config-behind', { wanted, version })]),
      ...(nodes === '' ? [] : [CMAN.raise('cman-config-differs', { version, nodes })]),
    ];
  }

  /** Undefined on a node without a quorum disk. */
  get disk(): DiskStatus | undefined {
    const { device, nodes } = this.membership;
    const { nodeId, clock, machine } = this.context;
    const { use, failure, lastReset, standsBack, startedAt } = this.supervisor;
    if (this.configuration.diskVotes === undefined && !this.ports.bound.has(DISK_PORT)) return undefined;
    const hasVoted = device !== undefined && device.votedAt >= startedAt;
    return {
      nodeId,
      use,
      lastReset,
      standsBack,
      failure: standsBack ? undefined : failure,
      nowMs: Number(machine.epochNs() / 1_000_000n),
      votes: device?.isUp === true ? device.votes : undefined,
      isStarting: !hasVoted && clock.now() < startedAt + this.diskChangeMs,
      nameOf: (id) => nodes.get(id)?.name ?? `node ${id}`,
    };
  }

  get stopTimeoutMs(): number {
    return this.supervisor.use?.mustHandOver === true ? this.diskChangeMs : 0;
  }

  /** The node keeps the disk's votes to its end, unless the others can get theirs only from a new master. */
  finishStop(done: () => void): void {
    if (this.supervisor.use?.mustHandOver === true) this.supervisor.stop(() => this.shutdown.finish(done));
    else this.shutdown.finish(done);
  }

  stop(): void {
    this.supervisor.stop();
    this.control.takeReloads(undefined);
    this.updates.end();
    this.shutdown.close();
    this.membership.device?.close();
    this.catchUp.stop();
    this.wait.stop();
  }

  /** The quorum device's vote for the previous ring counts until the device has evaluated the new one. */
  get asksOutside(): boolean {
    return this.membership.device?.isUp === true;
  }

  configurationChanged(configuration: Configuration): void {
    this.membership.ringChanged(configuration);
    const { kind, left, members, joined } = configuration;
    if (kind === 'transitional') {
      this.left = left;
      return;
    }
    this.hasRing = true;
    this.supervisor.start();
    const packet = confchgPacket(members, this.left, joined);
    for (const program of this.programs) if (program.followsRing) program.write(packet);
  }

  ringLeft(survivors: readonly number[]): void {
    this.membership.ringLeft(survivors);
  }

  ballot(members: readonly number[]): Ballot {
    return this.membership.ballot(members);
  }

  quorumRules(): QuorumRules {
    return this.membership.quorumRules;
  }

  syncInit(): void {
    // An introduction would undo this node's LEAVE.
    this.isIntroduced = this.shutdown.hasLeft;
  }

  syncProcess(): boolean {
    const { nodeId, ring } = this.context;
    const address = encodeAddress({ port: 0, sourcePort: 0, flags: 0, source: nodeId, target: 0 });
    this.isIntroduced ||= ring.multicast(0, [address, encodeTransition(this.membership.transition)]);
    return this.isIntroduced;
  }

  syncActivate(): void {
    this.membership.synchronized();
    if (this.membership.isAhead && !this.shutdown.hasAnnounced) this.wait.start(AHEAD_MS);
    this.barriers.membersChanged();
    this.updates.membersChanged();
  }

  syncAbort(): void {
    // The transitions received so far stay valid; syncInit starts over.
  }

  clientConnected(client: Client): void {
    const mayCommand = isPrivileged(client.uid, this.uses.machineState);
    const program = new Program(
      mayCommand,
      true,
      (bytes) => client.event([responseMessage(0, bytes)]),
      `uid ${client.uid}, pid ${client.pid}`,
      client.pid,
    );
    this.clients.set(client, program);
    this.programs.add(program);
  }

  clientDisconnected(client: Client): void {
    const program = this.clients.get(client)!;
    this.clients.delete(client);
    this.gone(program);
  }

  holdPort(port: number, mayLeave: () => boolean): (() => void) | undefined {
    if (this.ports.bound.has(port)) return undefined;
    const program = new Program(false, true, () => undefined);
    this.ports.bind(program, port);
    this.portHolders.add(mayLeave);
    return () => {
      this.portHolders.delete(mayLeave);
      this.ports.release(program);
    };
  }

  listenersOf(port: number): number[] | undefined {
    const others = this.membership.nodes.members.filter(({ id }) => id !== this.context.nodeId);
    const unknown = others.filter(({ ports }) => ports === undefined);
    for (const { id } of unknown) this.link.send(Uint8Array.of(Notice.PORT_ENQUIRY), id);
    if (unknown.length > 0) return undefined;
    return others.filter(({ ports }) => hasBit(ports!, port)).map(({ id }) => id);
  }

  dump(): unknown {
    const { nodes, quorum, totalVotes, isQuorate, device } = this.membership;
    return {
      quorate: isQuorate,
      quorum,
      votes: totalVotes,
      configVersion: this.configuration.version,
      nodes: nodes.all.map(({ id, name, state, votes, expectedVotes }) => ({ id, name, state, votes, expectedVotes })),
      ...(device && { device: { name: device.name, votes: device.votes, up: device.isUp } }),
      programs: this.programs.size,
    };
  }

  private asked(client: Client, request: MessageView): void {
    const program = this.clients.get(client)!;
    for (const one of program.reader.read(request.copy(HEADER, request.length - HEADER)))
      this.commands.do(program, one);
  }

  private gone(program: Program): void {
    this.programs.delete(program);
    this.ports.release(program);
    this.barriers.gone(program);
    this.shutdown.gone(program);
    this.membership.device?.gone(program);
    this.supervisor.programGone();
  }

  private notify(packet: Uint8Array): void {
    for (const program of this.programs) if (program.listens) program.write(packet);
  }

  private received(message: MessageView, sender: number): void {
    const address = decodeAddress(message, HEADER);
    const at = HEADER + ADDRESS_BYTES;
    const { nodeId } = this.context;
    const isForUs = address.target === 0 || address.target === nodeId;
    if (address.port !== 0) {
      if (isForUs) this.ports.deliver(address, message, HEADER);
    } else if (message.u8(at) === Notice.TRANSITION) {
      this.membership.introduced(sender, decodeTransition(message, at));
      return;
    } else if (isForUs) this.noticed(message, at, sender);
    if (sender === nodeId) this.link.ownDelivered();
  }

  private noticed(message: MessageView, at: number, sender: number): void {
    const { membership, ports, barriers } = this;
    const node = membership.nodes.seen(sender);
    switch (message.u8(at)) {
      case Notice.PORT_OPENED:
      case Notice.PORT_CLOSED: {
        const isOpen = message.u8(at) === Notice.PORT_OPENED;
        const port = message.u8(at + 1);
        if (node.ports !== undefined) setBit(node.ports, port, isOpen);
        ports.changed(sender, port, isOpen);
        return;
      }
      case Notice.PORT_ENQUIRY:
        this.link.send(Uint8Array.of(Notice.PORT_STATUS, ...ports.bitmap));
        return;
      case Notice.PORT_STATUS:
        node.ports = message.copy(at + 1, ports.bitmap.length);
        return;
      case Notice.BARRIER: {
        const arrival = { node: message.u32(at + 40), count: message.u32(at + 44) };
        barriers.received(message.u8(at + 1), textAt(message, at + 4, 33), arrival);
        return;
      }
      case Notice.KILL_NODE:
        if (message.u32(at + 4) === this.context.nodeId)
          this.end(`node ${withName(sender, this.context.log)} has killed this node`);
        return;
      case Notice.LEAVE:
        membership.leaves(sender, message.u16(at + 2));
        if (sender === this.context.nodeId) this.shutdown.hasLeft = true;
        return;
      case Notice.RECONFIGURE:
        if (message.u32(at + 12) !== membership.messageRing) return;
        this.reconfigure(message.u8(at + 1), message.u32(at + 4), message.u32(at + 8));
        return;
      case Notice.INTRODUCTION:
        membership.introduced(sender, decodeTransition(message, at));
        return;
      case Notice.PROPOSAL:
        this.updates.proposed(sender, decodeProposal(message, at));
        return;
      case Notice.ANSWER:
        this.updates.answered(sender, decodeAnswer(message, at));
        return;
      case Notice.WITHDRAWAL:
        this.updates.withdrawn(sender, message.u32(at + 4));
        return;
      case Notice.FETCH:
        this.catchUp.asked(sender);
        return;
      case Notice.FILE:
        this.catchUp.received(textAt(message, at + 4));
        return;
      case Notice.FENCE_STATUS: {
        const fenced = membership.nodes.seen(message.u32(at + 4));
        const isFenced = message.u8(at + 1) !== 0;
        const agent = textAt(message, at + 16);
        membership.fenced(fenced, isFenced, message.u64(at + 8), agent);
      }
    }
  }

  private reconfigure(parameter: number, nodeId: number, value: number): void {
    if (parameter === Parameter.EXPECTED_VOTES) this.membership.expectVotes(nodeId, value);
    else if (parameter === Parameter.NODE_VOTES) this.membership.setVotes(nodeId, value);
  }

  /** An introduction after this node's LEAVE would make it a member again, so a leaving node sends none. */
  private introduceAgain(delivered: () => void): void {
    if (this.shutdown.hasAnnounced) return;
    this.link.sendSafe(encodeTransition(this.membership.transition, Notice.INTRODUCTION));
    this.link.whenDone(delivered);
  }

  /** Reads this node's configuration from its source, or a file that another node has sent. */
  private read(done: (next: Candidate | string) => void, file?: string): void {
    this.control.readConfiguration((next) => {
      if (typeof next === 'string') return done(next);
      let configuration: CmanConfiguration;
      try {
        configuration = readConfiguration(next, this.tokenMs);
      } catch (error) {
        return done((error as Error).message);
      }
      done({
        version: configuration.version,
        text: commonPartOf(configuration),
        digest: configuration.digest,
        ...(next.refusal !== undefined && { refusal: next.refusal }),
        losses: next.losses,
        fileInUse: next.fileInUse,
        count: () => this.count(configuration),
        use: (used) =>
          next.use((problem) => {
            if (problem === undefined) {
              this.count(configuration);
              this.supervisor.update();
              this.notify(eventPacket(Reason.CONFIG_UPDATE, configuration.version));
            }
            used(problem);
          }),
      });
    }, file);
  }

  /** Votes set at run time stay if the cluster-wide part is unchanged. */
  private count(next: CmanConfiguration): void {
    const isNew = commonPartOf(next) !== commonPartOf(this.configuration);
    this.configuration = next;
    if (isNew) this.membership.reconfigure(next);
  }

  /** A limit for the start or the handover of the quorum disk, whose settings fit an election into one token timeout. */
  private get diskChangeMs(): number {
    return 3 * this.tokenMs;
  }

  private get tokenMs(): number {
    return Number(this.keys.get('runtime.config.totem.token') ?? 10_000);
  }

  /** After an abrupt end, the others would fence this node, and it would boot with the same file again. */
  private endWait(): void {
    const cause = this.membership.endWait();
    if (cause === undefined) return;
    this.context.log.log('crit', cause);
    this.shutdown.withdraw();
    this.control.leave(cause);
  }

  private end(cause: string): void {
    this.context.log.log('crit', cause);
    this.control.end(cause);
  }

  /** Parses cmap's format: `r(0) ip(10.0.0.1) r(1) ip(10.0.1.1) `. */
  private addressesOf(nodeId: number): readonly Uint8Array[] {
    const text = String(this.keys.get(`runtime.members.${nodeId}.ip`) ?? '');
    return [...text.matchAll(/ip\(([^)]*)\)/g)].flatMap(([, address]) => ipBytes(address!) ?? []);
  }
}
