import type { Clock, Timer } from '../../../base/clock.js';
import type { Entropy } from '../../../base/entropy.js';
import { Fifo } from '../../../base/fifo.js';
import { sameRing } from '../../../base/ring.js';
import { Admissions } from './admissions.js';
import type { Backlog } from './backlog.js';
import { Channel, type ChannelOptions, type Outgoing } from './channel.js';
import type { Cohort, Cohorts } from './cohorts.js';
import { BACKBONE_WINDOW_BYTES, SLOW_BYTES, STALLED_MS } from './limits.js';
import type { BackboneEvent } from './links.js';
import { Claim, type Admission, type BackboneReport, type LastBatch, type NodeRun } from './messages.proto.js';
import { Sequencer } from './sequencer.js';
import { Kind, encodePositions, samePosition, type Batch, type WidePosition } from './wire.js';

/** A gateway's `loss` for each member whose position its log lacks. It outweighs any number of leaves. */
const NO_POSITION = 1 << 20;
/** The ring's backlog is measured each time the log has grown by this much, and at this interval while the ring is slow. */
const MEASURE_BYTES = 512 << 10;
const MEASURE_MS = 50;

/** The own ring, as a gateway sees it. */
export interface GatewayRing {
  readonly nodeId: number;
  readonly name: string;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly channel: Channel;
  readonly cohorts: Cohorts;
  readonly backlog: Backlog;
  delivered(): LastBatch[];
  list(): Pick<Claim, 'namesDigest' | 'acceptsOtherLists'>;
  /** `Gateway.report` may have changed. */
  reportChanged(): void;
}

/** A gateway's tasks, by the election. */
export interface Duties {
  /** The ring's members, or none if the ring follows another backbone ring. */
  readonly claimed: readonly NodeRun[];
  readonly isActive: boolean;
  readonly forwards: boolean;
}

/** Joins the own ring to a backbone: forwards the ring's batches, and multicasts the wide order on the ring. */
export class Gateway {
  readonly sequencer: Sequencer;
  private readonly channel: Channel;
  private readonly admissions: Admissions;
  private duties: Duties = { claimed: [], isActive: false, forwards: false };
  private isTransitional = false;
  private sentClaim = '';
  /** The previous active gateway has led the ring beyond this log. The log has caught up when this gateway's next claim comes back. */
  private isBehind = false;
  /** The rings that have a gateway on the backbone. */
  private rings = 0;
  private loss = NO_POSITION;
  private readonly unforwarded = new Fifo<Batch>();
  /** The next chunk for the own ring; undefined if no member is at a position of the log. */
  private cursor: number | undefined;
  private isSlow = false;
  private measuredAt = 0;
  private progress: { readonly position: WidePosition; readonly at: number } | undefined;
  private readonly slowTimer: Timer;

  constructor(
    private readonly ring: GatewayRing,
    multicast: ChannelOptions['multicast'],
  ) {
    this.sequencer = new Sequencer(ring.nodeId, ring.name, ring.entropy, {
      merged: () => this.merged(),
      admitted: (...admitted) => this.admitted(...admitted),
    });
    this.channel = new Channel({
      nodeId: ring.nodeId,
      windowBytes: () => BACKBONE_WINDOW_BYTES / Math.max(5, this.rings),
      multicast,
      pull: () => this.nextUp(),
      receive: (kind, bytes, sender) => this.receive(kind, bytes, sender),
    });
    this.admissions = new Admissions(ring, this.sequencer, this.channel);
    this.slowTimer = ring.clock.timer(() => this.measure());
  }

  stop(): void {
    this.slowTimer.stop();
  }

  get report(): BackboneReport | undefined {
    const { backbone } = this.sequencer;
    if (backbone === undefined) return undefined;
    const { namesDigest } = this.ring.list();
    const others = [...this.sequencer.claims.values()].filter(({ ring }) => ring !== this.ring.name);
    const differing = others.filter((claim) => claim.namesDigest !== namesDigest);
    return {
      ...backbone.ringId,
      members: [...backbone.members],
      rings: this.rings,
      loss: this.loss,
      otherLists: [...new Set(differing.map(({ ring }) => ring))],
    };
  }

  /** Bytes of the log that this node has not delivered. */
  get backlogBytes(): number {
    const next = this.ownChunk;
    return next === undefined ? 0 : this.sequencer.log.bytesFrom(next);
  }

  get isChanging(): boolean {
    return this.duties.claimed.length > 0 && !this.sequencer.isStable;
  }

  get slowRings(): string[] {
    return [...new Set([...this.sequencer.claims.values()].filter(({ isSlow }) => isSlow).map(({ ring }) => ring))];
  }

  backboneEvent(event: BackboneEvent): void {
    if (event.kind === 'message') return this.channel.delivered(event.bytes, event.sender);
    this.isTransitional = event.kind === 'transitional';
    if (event.kind === 'transitional') return this.sequencer.transitional(event.members, event.hasGap);
    this.channel.reset();
    const { claim } = this;
    this.sentClaim = JSON.stringify(claim);
    const state = this.sequencer.begin(event, claim, this.ring.delivered(), this.ring.backlog.isShared);
    this.channel.send({ kind: Kind.STATE, parts: [state] });
  }

  /** The duties for a backbone ring end when it changes: the ring must first learn which of its gateways is cut off. */
  assign(duties: Duties): void {
    const before = this.duties;
    const becomesActive = duties.isActive && !before.isActive;
    this.duties = duties;
    if (becomesActive) this.isBehind = this.ring.cohorts.all.some((cohort) => this.isAhead(cohort));
    if (becomesActive && this.isBehind) this.sentClaim = '';
    this.sendClaim();
    if (duties.forwards !== before.forwards) this.forwardAgain();
    if (becomesActive) this.takeOver();
  }

  get claimed(): readonly NodeRun[] {
    return this.duties.claimed;
  }

  /** The own ring has ordered a batch. */
  forward(batch: Batch): void {
    if (!this.duties.forwards) return;
    this.unforwarded.push(batch);
    this.channel.pump();
  }

  /** The next message for the own ring. */
  nextDown(): Outgoing | undefined {
    const { chunks } = this.sequencer.log;
    if (!this.isActive || this.cursor === undefined || this.cursor === chunks.end) return undefined;
    if (this.cursor < chunks.first) {
      this.findCursor();
      return this.nextDown();
    }
    const { kind, from, to, bytes } = chunks.at(this.cursor++);
    return { kind, parts: [encodePositions(from, to), bytes] };
  }

  /** A member has answered with the records of its cohort. */
  offered(offer: Admission): void {
    if (this.isActive) this.admissions.offered(offer);
  }

  /** Members have taken an update or a welcome. `left` is a position that some have left for another than the next. */
  moved(left: WidePosition | undefined): void {
    this.channel.pump();
    if (left === undefined) return;
    this.admissions.ended(left);
    this.resume();
  }

  /** Determines what the ring would lose with this gateway. Between ring changes it only drops to 0, so that roles change rarely. */
  assess(isNewRing: boolean): void {
    const { backbone, log } = this.sequencer;
    if (backbone === undefined || (this.loss === 0 && !isNewRing)) return;
    if (isNewRing) {
      // Not only the own cohort: a gateway that has restarted may be on the backbone before it meets the rest of its ring.
      this.loss = 0;
      for (const { position, nodes } of this.ring.cohorts.all.filter((cohort) => this.isAwaited(cohort))) {
        const next = log.find(position);
        this.loss += next === undefined ? nodes.length * NO_POSITION : log.leavesFrom(next);
      }
    } else if (this.ring.cohorts.all.every((cohort) => !this.isAwaited(cohort))) {
      this.loss = 0;
      this.ring.reportChanged();
    }
  }

  /** The cohort has yet to reach this backbone ring's part of the order, through the log or by an admission. */
  private isAwaited(cohort: Cohort): boolean {
    return !sameRing(cohort.position.ringId, this.sequencer.backbone!.ringId) && !this.admissions.isRefused(cohort);
  }

  private isAhead({ position }: Cohort): boolean {
    const { head } = this.sequencer.log;
    return sameRing(position.ringId, head.ringId) && ((position.frame - head.frame) | 0) > 0;
  }

  private get isActive(): boolean {
    return this.duties.isActive && this.sequencer.isStable && !this.isBehind;
  }

  private get ownChunk(): number | undefined {
    const own = this.ring.cohorts.of(this.ring.nodeId);
    return own && this.sequencer.log.find(own.position);
  }

  private get claim(): Claim {
    const { claimed } = this.duties;
    return {
      ring: this.ring.name,
      nodes: [...claimed],
      isSlow: this.isSlow && claimed.length > 0,
      ...this.ring.list(),
    };
  }

  /** Safe delivery, here and for admissions: the active gateway must not deliver a message that only it has. */
  private sendClaim(): void {
    const { claim } = this;
    const text = JSON.stringify(claim);
    if (!this.sequencer.isStable || text === this.sentClaim) return;
    this.sentClaim = text;
    this.channel.send({ kind: Kind.CLAIM, parts: [Claim.encode(claim)], isSafe: true });
  }

  private receive(kind: number, bytes: Uint8Array, sender: number): void {
    // The log copies a batch. Decoded messages keep views of their bytes.
    this.sequencer.receive(kind, kind === Kind.BATCH ? bytes : new Uint8Array(bytes), sender, this.isTransitional);
    if (kind === Kind.CLAIM) {
      if (this.isBehind && sender === this.ring.nodeId) {
        this.isBehind = false;
        this.takeOver();
      }
      this.channel.pump();
      // The claim may have freed a duplicate node id.
      if (this.isActive) this.admissions.ask();
      this.ring.reportChanged();
    }
    // A late welcome from the previous active gateway can also lead the ring to a position that the log reaches only now.
    if (this.cursor === undefined) this.resume();
    this.ring.channel.pump();
    if (this.sequencer.log.total - this.measuredAt >= MEASURE_BYTES) this.measure();
  }

  private merged(): void {
    this.rings = new Set([...this.sequencer.claims.values()].map(({ ring }) => ring)).size;
    this.admissions.reset();
    this.measuredAt = Math.min(this.measuredAt, this.sequencer.log.total);
    this.assign({ claimed: this.duties.claimed, isActive: false, forwards: false });
    this.assess(true);
    this.ring.reportChanged();
  }

  private admitted(admission: Admission, sender: number): void {
    if (admission.nodes.some(({ ring }) => ring === this.ring.name)) this.forwardAgain();
    if (sender === this.ring.nodeId) this.admissions.ordered(admission, this.isActive);
  }

  private forwardAgain(): void {
    this.unforwarded.clear();
    if (this.duties.forwards) for (const batch of this.ring.backlog.all) this.unforwarded.push(batch);
    this.channel.pump();
  }

  private nextUp(): Outgoing | undefined {
    const { isStable, state, claims } = this.sequencer;
    if (!isStable || this.unforwarded.length === 0) return undefined;
    for (const { isSlow } of claims.values()) if (isSlow) return undefined;
    while (this.unforwarded.length > 0) {
      // The batch may have a position in the order that its sender comes from.
      const cohort = this.ring.cohorts.of(this.unforwarded.at(0)!.nodeId);
      if (cohort !== undefined && this.isAwaited(cohort)) break;
      const batch = this.unforwarded.shift()!;
      const record = state.nodes.get(batch.nodeId);
      const isWanted = record?.isPresent === true && record.run === batch.run && batch.number > record.taken;
      if (isWanted) return { kind: Kind.BATCH, parts: [batch.bytes], isSafe: batch.isSafe };
    }
    return undefined;
  }

  private takeOver(): void {
    this.admissions.askAgain();
    this.resume();
  }

  private resume(): void {
    if (!this.isActive) return;
    this.findCursor();
    this.ring.channel.pump();
  }

  /** Continues from the member that is furthest behind. The others ignore what they have. */
  private findCursor(): void {
    const known = this.ring.cohorts.all.flatMap(({ position }) => this.sequencer.log.find(position) ?? []);
    this.cursor = known.length === 0 ? undefined : Math.min(...known);
    this.admissions.ask();
  }

  /** Holds back the senders of all rings while this ring is far behind, so that its position stays in the log. */
  private measure(): void {
    const { clock, cohorts, nodeId } = this.ring;
    this.measuredAt = this.sequencer.log.total;
    const position = cohorts.of(nodeId)?.position;
    if (position === undefined || this.backlogBytes <= (this.isSlow ? SLOW_BYTES / 2 : SLOW_BYTES))
      this.progress = undefined;
    else if (this.progress === undefined || !samePosition(this.progress.position, position)) {
      this.progress = { position, at: clock.now() };
    }
    this.isSlow = this.progress !== undefined && clock.now() - this.progress.at < STALLED_MS;
    if (this.isSlow) this.slowTimer.start(MEASURE_MS);
    this.sendClaim();
  }
}
