import type { MessageReceiver, RingId } from '../../../base/ring.js';
import { SERVICE_IDS } from '../../../base/service-table.js';
import { stays, type Departure, type DepartureAnswer } from '../../../host/contract/departure.js';
import { Outbox } from '../../../host/contract/outbox.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import { bodyOf } from '../../../client/protocol/packet.js';
import type { WideStatus } from '../protocol/wide.js';
import type { SyncParticipant } from '../../../host/sync/participant.js';
import type { CpgEngine } from '../../../services/cpg/engine.js';
import { Backlog } from './backlog.js';
import { Candidate } from './candidate.js';
import { Channel } from './channel.js';
import { Cohorts } from './cohorts.js';
import { checkGateways } from './departure.js';
import { Gateways } from './gateways.js';
import { RING_WINDOW_BYTES } from './limits.js';
import type { RingLinks } from './links.js';
import { WideList, type ListHost } from './list.js';
import { Members } from './members.js';
import { Admission, Hello, Report } from './messages.proto.js';
import type { WideNames } from './names.js';
import { WidePrograms } from './programs.js';
import { Receiver } from './receiver.js';
import { Replica } from './replica.js';
import { Resend } from './resend.js';
import { SendWindow } from './send-window.js';
import { conditionsOf, reachedRings } from './status.js';
import type { TopicService, WideTopics } from './topics.js';
import { Uplink } from './uplink.js';
import { RingVote } from './vote.js';
import {
  Kind,
  decodeBatch,
  decodePosition,
  encodePositions,
  outsidePosition,
  u32At,
  type WidePosition,
} from './wire.js';

const Fn = { PIECE: 0, HELLO: 1, REPORT: 2 } as const;
const HELLO_VERSION = 1;
/** A stopping daemon checks at this interval whether its messages have come back. */
const DRAIN_MS = 10;
const REFORM_RETRY_MS = 100;
/** A node that has joined the ring within this time may be about to become a gateway, as in a rolling upgrade. */
const SUCCESSOR_MS = 5000;

export interface WideOptions {
  /** The name of this node's ring. */
  readonly ring: string;
}

/** Groups and topics that span rings (service 42): see core/features/rings/README.md. */
export class WideEngine implements ServiceEngine, SyncParticipant {
  readonly name = 'wide';
  readonly id = SERVICE_IDS.wideGroups;
  readonly priority = 20;
  readonly version = 1;
  readonly sync: SyncParticipant = this;
  readonly messages: readonly MessageReceiver[];
  /** Called when the roles, the rings reached or their quorum may have changed. */
  onChange: (() => void) | undefined;
  private readonly list: WideList;
  private readonly vote: RingVote;
  private readonly resend: Resend;
  private readonly members: Members;
  private readonly cohorts = new Cohorts();
  private readonly backlog: Backlog;
  private readonly outbox: Outbox;
  private readonly channel: Channel;
  private readonly window: SendWindow;
  private readonly uplink: Uplink;
  private readonly programs: WidePrograms;
  private readonly replica: Replica;
  private readonly receiver: Receiver;
  private readonly gateways: Gateways;
  private candidate: Candidate | undefined;
  /** This node's position until its first synchronization. No other node has it. */
  private readonly firstPosition: WidePosition;
  private topicService: TopicService | undefined;
  private isSynchronized = false;
  /** The members that have been on every ring with this node since its last synchronization. */
  private stayed: readonly number[] = [];
  private mergedAt = -Infinity;
  private reported = '';

  constructor(
    private readonly context: PluginContext,
    private readonly options: WideOptions,
    cpg: CpgEngine,
    private readonly links: RingLinks,
    private readonly listHost: ListHost,
    private readonly topicsOfNode: () => TopicService | undefined,
  ) {
    const { nodeId, ring, clock, entropy, log } = context;
    const { cohorts } = this;
    const backlog = (this.backlog = new Backlog(clock));
    const run = entropy.below(2 ** 32);
    this.firstPosition = outsidePosition(nodeId, run);
    const members = (this.members = new Members(options.ring, log));
    // Deferred, because the ring is in the middle of a delivery. Members that have yet to install a new ring would see the others leave.
    const reform = clock.timer(() => (ring.synchronizing ? reform.start(REFORM_RETRY_MS) : listHost.reform()));
    const namesChanged = (before: WideNames): void => {
      if (this.programs.namesChanged(before, this.replica.state.whole.nodes)) reform.start(0);
    };
    const { names } = (this.list = new WideList(listHost, members, context, namesChanged));
    this.vote = new RingVote(context, members, (isCarried) => this.programs.tellQuorum(isCarried));
    this.outbox = new Outbox(ring, true);
    const channel = (this.channel = new Channel({
      nodeId,
      windowBytes: () => RING_WINDOW_BYTES,
      multicast: (piece) => this.outbox.sendParts(Fn.PIECE, piece),
      afterOthers: (listener) => ring.whenRoom(listener),
      pull: () => this.gateways.serving?.nextDown(),
      receive: (kind, bytes, sender) => this.receive(kind, bytes, sender),
    }));
    const window = (this.window = new SendWindow(clock, () => this.replica.state.nodes.size));
    const uplink = (this.uplink = new Uplink(nodeId, run, window, ({ bytes }) => {
      if (this.isSynchronized && this.resend.maySendOwn) channel.send({ kind: Kind.BATCH, parts: [bytes] });
    }));
    this.resend = new Resend(nodeId, channel, backlog, { sendOwn: () => uplink.resend(), done: () => this.follow() });
    this.programs = new WidePrograms(nodeId, names, uplink, cpg, log, () => this.onChange?.());
    const own = { nodeId, run, ring: options.ring, taken: 0, isPresent: true, isQuorate: false, processes: [] };
    const replica = (this.replica = new Replica(own, this.programs));
    this.receiver = new Receiver({ nodeId, cohorts, backlog, uplink, replica, resend: this.resend });
    const reportChanged = (): void => this.follow();
    const delivered = () => replica.delivered;
    const list = () => ({ namesDigest: names.digest, acceptsOtherLists: true });
    this.gateways = new Gateways(
      { nodeId, name: options.ring, clock, entropy, channel, cohorts, backlog, delivered, list, reportChanged },
      links,
      log,
    );
    const takesPart = (sender: number): boolean => this.isSynchronized && this.members.hellos.has(sender);
    this.messages = [
      (message, sender) => void (takesPart(sender) && channel.delivered(bodyOf(message), sender)),
      (message, sender) => this.members.hello(Hello.decode(bodyOf(message)), sender),
      (message, sender) =>
        void (takesPart(sender) && this.members.report(Report.view(bodyOf(message)), sender) && this.follow()),
    ];
  }

  get topics(): WideTopics {
    return this.programs;
  }

  get ringNames(): readonly string[] {
    return this.replica.state.ringNames;
  }

  get status(): WideStatus {
    const { nodeId } = this.context;
    const { roles, hellos, excluded } = this.members;
    const { real } = this.gateways;
    const { state } = this.replica;
    const { ring } = this.options;
    const active = roles.isAlone ? 0 : roles.active;
    const isWaiting = roles.active === 0 || !this.receiver.isAdmitted || (!roles.isAlone && real?.isChanging === true);
    const duplicates = [...hellos.keys()]
      .flatMap((member) => state.nodes.get(member) ?? [])
      .filter((record) => record.isPresent && record.ring !== ring)
      .map((record) => ({ nodeId: record.nodeId, reason: `its node id is in use on ring "${record.ring}"` }));
    return {
      ring,
      role: real === undefined ? 'member' : active === nodeId ? 'active' : 'standby',
      state: isWaiting ? 'waiting' : roles.isAlone ? 'alone' : 'connected',
      active,
      gateways: roles.gateways,
      wide: this.list.names.patterns,
      conditions: conditionsOf(this.list, this.vote),
      rings: reachedRings(state, roles.isAlone),
      excluded: [...excluded, ...duplicates],
      sendingBytes: this.uplink.bytes,
      upBacklogBytes: this.backlog.bytes,
      stalledMs: this.backlog.stalledMs,
      downBacklogBytes: real?.backlogBytes ?? 0,
      slowRings: real?.slowRings ?? [],
      sent: this.programs.sent,
      delivered: this.programs.delivered,
      admissions: this.receiver.admissions,
    };
  }

  start(): void {
    const candidate = (this.candidate = new Candidate(this.context.clock, () => this.report()));
    this.links.listen(
      (heard) => candidate.hear(heard),
      (event) => this.gateways.real?.backboneEvent(event),
    );
    this.context.cluster?.followQuorum(() => this.vote.read());
    this.listHost.follow(() => {
      this.report();
      this.vote.read();
    });
    this.offerTopics();
  }

  checkDeparture(departure: Departure): DepartureAnswer {
    const { roles, hellos } = this.members;
    const listed = [...(this.context.cluster?.rules().votes.keys() ?? [])];
    return checkGateways(
      departure,
      roles,
      listed.every((node) => hellos.has(node) || !stays(departure, node)),
      this.context.log,
    );
  }

  /** A node's batches are dropped when it leaves, so it waits for them to come back. The last gateway waits for its successor. */
  prepareStop(done: () => void): void {
    const { uplink } = this;
    const last = uplink.last;
    const timer = this.context.clock.timer(() => check());
    const check = (): void => (uplink.taken >= last && !this.awaitsSuccessor ? done() : timer.start(DRAIN_MS));
    check();
  }

  get stopTimeoutMs(): number {
    return this.awaitsSuccessor ? 2 * SUCCESSOR_MS : 0;
  }

  stop(): void {
    this.isSynchronized = false;
    this.topicsOfNode()?.serveWide(undefined);
    this.outbox.close();
    this.gateways.stop();
    this.programs.stop();
  }

  isolated(): void {
    this.stop();
  }

  dump(): unknown {
    return this.status;
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.isSynchronized = false;
    this.stayed = this.stayed.filter((nodeId) => transitional.includes(nodeId));
    this.members.begin(ringId, members);
    this.gateways.suspend();
    this.channel.reset();
    this.outbox.forget();
  }

  syncProcess(): boolean {
    const { nodeId, ring } = this.context;
    const { run, taken } = this.uplink;
    const position = encodePositions(this.cohorts.of(nodeId)?.position ?? this.firstPosition);
    const report = this.ownReport;
    this.reported = JSON.stringify(report);
    const hello = { ring: this.options.ring, version: HELLO_VERSION, ...this.list.hello, run, position, taken, report };
    return ring.multicast(Fn.HELLO, [Hello.encode(hello)]);
  }

  syncActivate(): void {
    const { members } = this;
    members.activate();
    this.cohorts.reset(
      new Map([...members.hellos].map(([nodeId, { position }]) => [nodeId, decodePosition(position)])),
    );
    this.followCohort();
    const isMerge = members.hellos.size > this.stayed.length;
    if (isMerge) this.mergedAt = this.context.clock.now();
    this.resend.begin(members.ringId.seq, [...members.hellos.keys()], this.stayed, isMerge);
    this.backlog.reset(members.hellos, isMerge);
    this.isSynchronized = true;
    this.programs.satellites.ringChanged(this.stayed, members.runs);
    this.stayed = [...members.hellos.keys()];
    this.list.ringChanged();
    this.gateways.real?.assess(true);
    this.follow();
    this.offerTopics();
    this.vote.read();
  }

  syncAbort(): void {
    // `syncInit` follows.
  }

  private receive(kind: number, inFrame: Uint8Array, sender: number): void {
    const { receiver, gateways } = this;
    // Nearly all messages are on their way down, and nothing of those is kept.
    const bytes = kind === Kind.DOWN_BATCH ? inFrame : new Uint8Array(inFrame);
    const isActive = sender === this.members.roles.active;
    if (kind === Kind.BATCH) {
      const batch = decodeBatch(bytes);
      if (!this.backlog.add(batch)) return;
      gateways.serving?.forward(batch);
      if (sender === this.context.nodeId) this.uplink.onRing(batch.number);
    } else if (kind === Kind.DOWN_BATCH && isActive) receiver.batch(bytes);
    else if (kind === Kind.DOWN_UPDATE && isActive) this.moved(receiver.update(bytes));
    else if (kind === Kind.WELCOME) this.moved(receiver.welcome(bytes));
    else if (kind === Kind.BARRIER) this.resend.barrier(bytes, sender);
    else if (kind === Kind.OFFER) gateways.serving?.offered(Admission.decode(bytes));
    else if (kind === Kind.ASK && u32At(bytes, 0) === this.context.nodeId) {
      this.channel.send({ kind: Kind.OFFER, parts: [Admission.encode(receiver.offer)] });
    }
    this.followCohort();
  }

  private followCohort(): void {
    const { nodeId } = this.context;
    this.programs.setCohort(this.cohorts.of(nodeId)?.nodes ?? [nodeId]);
  }

  /** `left` is a position that members have left for another than the next. */
  private moved(left: WidePosition | undefined): void {
    this.gateways.serving?.moved(left);
    this.gateways.real?.assess(false);
    this.onChange?.();
  }

  /** Carries out the roles. */
  private follow(): void {
    if (!this.isSynchronized) return;
    const { ringId, runs, roles, reports } = this.members;
    this.list.reported();
    this.window.setDistance(reports.get(roles.active));
    // An admission needs the whole backlog.
    if (this.resend.isDone)
      this.gateways.follow({ ringId, members: runs, roles, own: reports.get(this.context.nodeId)! });
    // Not a gateway if possible, whose failure nobody should notice.
    this.programs.satellites.next = (
      runs.findLast(({ nodeId }) => !roles.gateways.includes(nodeId)) ?? runs.at(-1)!
    ).nodeId;
    this.report();
    this.onChange?.();
  }

  /** Other rings would see this ring leave if this node stopped now, and that may change soon. */
  private get awaitsSuccessor(): boolean {
    const { nodeId, clock } = this.context;
    const { roles, reports } = this.members;
    const isOther = (member: number): boolean => member !== nodeId;
    if ((this.gateways.real?.report?.rings ?? 0) < 2) return false;
    if (roles.followed?.some((member) => isOther(member) && reports.get(member)!.backbone?.loss === 0) === true)
      return false;
    return roles.elected.some(isOther) || clock.now() - this.mergedAt < SUCCESSOR_MS;
  }

  private get ownReport(): Report {
    const { real } = this.gateways;
    const backbone = real?.report;
    return {
      ringSeq: this.members.ringId.seq,
      ...this.candidate!.report,
      wide: this.list.configured,
      isGateway: real !== undefined,
      ...(backbone && { backbone }),
    };
  }

  private report(): void {
    const report = this.ownReport;
    const text = JSON.stringify(report);
    if (!this.isSynchronized || text === this.reported) return;
    this.reported = text;
    this.outbox.send(Fn.REPORT, Report.encode(report));
  }

  /** A restart of that service is followed by a synchronization. */
  private offerTopics(): void {
    const service = this.topicsOfNode();
    if (service !== this.topicService) service?.serveWide(this.programs);
    this.topicService = service;
  }
}
