import type { Clock } from '../../base/clock.js';
import type { Entropy } from '../../base/entropy.js';
import type { Ballot, LeaseBinding } from '../../base/leases.js';
import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';
import type { Witness } from '../../base/witness.js';
import { LARGE_FRAME_BYTES, type FrameMemory } from '../net/frame-memory.js';
import type { Transport } from '../net/transport.js';
import type { RingId } from '../../base/ring.js';
import type { ServingState } from '../wire/health-report.js';
import { MCAST_OVERHEAD } from '../wire/mcast.js';
import { Feature } from '../wire/membership.js';
import { ChangeCauses } from './change-causes.js';
import { ChangeClock } from './change-times.js';
import { FlowControl } from './flow-control.js';
import { Numbering } from './numbering.js';
import type { RingParameters } from './parameters.js';
import type { RingPortListener } from './port.js';
import { RingOrder } from './ring-order.js';
import { RoundTrips } from './round-trips.js';
import { SendQueue } from './send-queue.js';
import { RingStatistics } from './statistics.js';

export type RingPhase = 'operational' | 'gather' | 'commit' | 'recovery';

/** The dependencies and settings of a SingleRing. */
export interface SingleRingOptions {
  readonly nodeId: number;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly store: Store;
  readonly logger: Logger;
  readonly parameters: RingParameters;
  /** Packet size base: payloads are this less two MCAST headers (90). All defaults: 1500. */
  readonly netmtu: number;
  /** Node ids of the configured nodes, this one among them. Frames of others are dropped. */
  readonly nodes: readonly number[];
  /** The failure detector. Without it an exited process is detected only by timeouts. */
  readonly witness?: Witness | undefined;
  /** Without it this node offers no leases. */
  readonly leases?: LeaseBinding | undefined;
  /** The quorum provider's votes for these members; missing or undefined if there is no provider. */
  readonly ballotOf?: (members: readonly number[]) => Ballot | undefined;
  /** Whether the services work with the present members. */
  readonly servingState?: () => ServingState;
  /** Whether this node rejoins without a wait even if it flaps. */
  readonly mustRejoinAtOnce?: () => boolean;
  /** Byte order of the frames this node writes; every node reads both. Default: little-endian. */
  readonly littleEndian?: boolean;
  /** Sequence numbers a new ring starts after, for tests of the wrap-around; all nodes must agree. Default 0. */
  readonly firstSeq?: number;
  readonly firstTokenSeq?: number;
}

/** Corosync's send queues: 4 MiB of packets each. */
const SEND_QUEUE_BYTES = 4 * 1024 * 1024;
/** Frames reserved for control traffic: a node that can no longer receive the token or send a JOIN never frees a frame again. */
const FRAMES_FOR_CONTROL = 16;

/** The capacity of a send queue, in frames. */
export function queueFrames(netmtu: number): number {
  return Math.floor(SEND_QUEUE_BYTES / (netmtu - MCAST_OVERHEAD));
}

/** The state of the ring protocol that its phases share. */
export class RingState {
  readonly nodeId: number;
  readonly littleEndian: boolean;
  readonly firstSeq: number;
  readonly firstTokenSeq: number;
  readonly payloadBytes: number;
  readonly transport: Transport;
  readonly frames: FrameMemory;
  readonly view: DataView;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly store: Store;
  readonly logger: Logger;
  readonly witness: Witness | undefined;
  readonly statistics = new RingStatistics();
  readonly flow = new FlowControl();
  readonly change = new ChangeClock(this);
  readonly causes = new ChangeCauses();
  /** @internal */
  readonly numbering = new Numbering(this);
  /** @internal */
  readonly roundTrips = new RoundTrips(this);
  parameters: RingParameters;
  /** The configured nodes. */
  nodes: ReadonlySet<number>;
  /** The packing layer; set at start. */
  listener!: RingPortListener;

  phase: RingPhase = 'operational';
  started = false;
  stopped = false;
  /** The ring this node is on or was last to form (my_ring_id). */
  ringId: RingId;
  /** Order of the last ring that became operational here. */
  order: RingOrder;
  /** Order of the ring being recovered. */
  forming: RingOrder;
  /** Highest ring sequence seen in any JOIN: a new ring goes 4 above it. */
  highestRingSeq = 0;
  /** A stored ring sequence that is implausibly high. */
  suspectRingSeq = 0;

  /** Members of the last operational ring, of the ring being formed, and of the transitional configuration; ascending. */
  members: readonly number[] = [];
  formingMembers: readonly number[] = [];
  transitional: readonly number[] = [];
  /** The senders whose messages are delivered after a gap in the old ring (my_deliver_memb_list). */
  deliverMembers: ReadonlySet<number> = new Set();
  /** The obligation set: old messages delivered after a gap whatever their sender, as other members may have delivered them. */
  readonly owed = new Set<number>();

  readonly procList = new Set<number>();
  readonly failedList = new Set<number>();
  readonly consensus = new Set<number>();
  /** Nodes that sent a leave message; used only for logging. */
  readonly leavers = new Set<number>();
  failedToReceive = false;

  /** The token has come back since the ring was installed: every member has installed it. */
  installedEverywhere = false;
  /** When the present ring was installed, in the clock's milliseconds. */
  installedAt = -Infinity;
  /** ORF tokens are ignored: from GATHER until RECOVERY. */
  discardTokens = false;
  /** Between a regular configuration and the end of its synchronization. */
  waitingTransitionalAck = false;
  /** The packing layer has paused the active queue. */
  sendingPaused = false;
  /** The `Feature` bits that all members of the ring offer, from RECOVERY on. */
  features = 0;
  /** This node believes that the token is held, and does not come unless it is called. */
  tokenHeld = false;
  seqUnchanged = 0;
  /** The size of the longest message received since this node began to miss one. */
  longestReceived = 0;
  /** New messages are not multicast: they would reach only excluded nodes and disturb their rings (excluded-nodes.ts). */
  isSilenced = false;
  /** This node flaps and stays alone, so its control frames go only to itself (failure/flap-damping.ts). */
  isWaiting = false;
  /** The token's seq at the previous visit. */
  seqAtLastVisit = 0;
  /** With leases the token is held for at most this long. */
  maxHoldMs = Infinity;
  /** The last token forwarded, kept for retransmission. */
  readonly storedToken: number;
  storedTokenBytes = 0;
  tokenTarget = 0;

  readonly normalQueue: SendQueue;
  readonly transitionalQueue: SendQueue;

  constructor(options: SingleRingOptions) {
    this.nodeId = options.nodeId;
    this.littleEndian = options.littleEndian ?? true;
    this.firstSeq = options.firstSeq ?? 0;
    this.firstTokenSeq = options.firstTokenSeq ?? 0;
    this.payloadBytes = options.netmtu - MCAST_OVERHEAD;
    this.transport = options.transport;
    this.frames = options.transport.frames;
    this.view = this.frames.view;
    this.clock = options.clock;
    this.entropy = options.entropy;
    this.store = options.store;
    this.logger = options.logger;
    this.witness = options.witness;
    this.parameters = options.parameters;
    this.nodes = new Set(options.nodes);
    this.ringId = { representative: this.nodeId, seq: 0 };
    this.order = new RingOrder(this.frames);
    this.forming = new RingOrder(this.frames);
    this.storedToken = this.frames.allocate(LARGE_FRAME_BYTES);
    const capacity = queueFrames(options.netmtu);
    this.normalQueue = new SendQueue(capacity);
    this.transitionalQueue = new SendQueue(capacity);
  }

  reconfigure(parameters: RingParameters, nodes: readonly number[]): void {
    const { windowSize, maxMessages } = parameters;
    if (windowSize !== this.parameters.windowSize) this.flow.limit({ windowSize });
    if (maxMessages !== this.parameters.maxMessages) this.flow.limit({ maxMessages });
    this.parameters = parameters;
    this.nodes = new Set(nodes);
  }

  /** The queue new frames go to and are sent from. */
  get queueInUse(): SendQueue {
    return this.waitingTransitionalAck ? this.transitionalQueue : this.normalQueue;
  }

  /** Whether this node skips those of Corosync's waits that exclude no node. `host_timeout: 0` turns that off. */
  get hasFastFailover(): boolean {
    return this.parameters.detectsExits ?? (this.parameters.hostTimeoutMs ?? 0) > 0;
  }

  get offeredFeatures(): number {
    const { tokenOnDemand, sequencer } = this.parameters;
    return tokenOnDemand === true ? Feature.TOKEN_ON_DEMAND | (sequencer === true ? Feature.SEQUENCER : 0) : 0;
  }

  /** Whether this ring has a sequencer at light load. A single node needs none. */
  get hasSequencer(): boolean {
    return (this.features & Feature.SEQUENCER) !== 0 && this.isOnDemand && this.formingMembers.length > 1;
  }

  /** Whether a sequencer numbers the frames now. */
  get isSequenced(): boolean {
    return this.numbering.sequencer !== 0 && this.phase === 'operational' && !this.stopped;
  }

  /**
   * After a pause the process reads frames from its socket before its token timer fires. The others have failed it by then, and may be
   * operational without it.
   */
  isTokenTooLate(now: number): boolean {
    const { phase, statistics, parameters } = this;
    return phase === 'operational' && statistics.lastTokenAt > 0 && now - statistics.lastTokenAt > parameters.tokenMs;
  }

  get isOnDemand(): boolean {
    return (this.features & Feature.TOKEN_ON_DEMAND) !== 0;
  }

  get carriesUnicasts(): boolean {
    return this.isOnDemand && this.phase === 'operational' && !this.waitingTransitionalAck && !this.stopped;
  }

  /** So many rotations have carried no new message that the token is held, whatever this node waits for. */
  get isStagnant(): boolean {
    return this.seqUnchanged >= this.parameters.seqnoUnchangedConst;
  }

  /** The hold time of an idle ring's token. */
  get holdMs(): number {
    return Math.min(this.parameters.holdMs, this.maxHoldMs);
  }

  get isRepresentative(): boolean {
    return this.ringId.representative === this.nodeId;
  }

  get ringText(): string {
    return `${this.ringId.representative}.${this.ringId.seq.toString(16)}`;
  }

  /** Whether the remaining memory is reserved for tokens and membership. Messages are then dropped and requested again later. */
  get isOutOfFrames(): boolean {
    return this.frames.free < FRAMES_FOR_CONTROL;
  }

  /** Sends a control frame, padded with zeros, to one node or to all others. */
  sendControl(node: number | undefined, bytes: number, encode: (offset: number) => void): void {
    const { frames, transport } = this;
    const frame = frames.allocate(bytes);
    if (frame < 0) return;
    const offset = frames.offsetOf(frame);
    frames.bytes.fill(0, offset, offset + bytes);
    encode(offset);
    if (node === undefined) transport.multicast(frame, bytes, false);
    else transport.unicast(frame, bytes, node);
    transport.flush();
    frames.release(frame);
  }

  /** Encodes a short control frame into a frame of its own, multicasts it (to itself too) and flushes. */
  multicastControl(bytes: number, encode: (offset: number) => number): void {
    const frame = this.frames.allocate(bytes);
    if (frame < 0) {
      this.statistics.noFrames++;
      return;
    }
    const length = encode(this.frames.offsetOf(frame));
    if (this.isWaiting) this.transport.unicast(frame, length, this.nodeId);
    else this.transport.multicast(frame, length, true);
    this.transport.flush();
    this.frames.release(frame);
  }
}
