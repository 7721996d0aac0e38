import type { Timer } from '../../base/clock.js';
import type { RingState } from '../srp/ring-state.js';
import {
  encodeReport,
  reportBytes,
  type HealthReport,
  type Reception,
  type ServingState,
} from '../wire/health-report.js';
import { isSlow, LOSSY, pathFaults, type PathFault } from './diagnosis.js';
import type { FlapDamping } from './flap-damping.js';

/** A node reports at every tick, or in a larger cluster so that each receives about this many reports per tick. */
const TICK_MS = 200;
const REPORTS_PER_TICK = 4;
/** Even a lossy path rarely loses this many reports in a row. */
const SILENT_REPORTS = 15;
/** The full rate lasts this long after the first symptom, and after each sign of a fault. */
const FULL_RATE_MS = 10_000;
/** At the low rate, a node sends this many reports in the time of SILENT_REPORTS. */
const LOW_RATE_REPORTS = 4;
/** A waiting node reports this many times per lease. */
const REPORTS_PER_LEASE = 5;
/** A node asks for reports for this long after a symptom. */
const ASK_MS = 4000;
/** After this long without reports, a symptom is a first one. Only then does a retransmitted token count, as a busy ring has them too. */
const REST_MS = 10_000;
/** A token or a timer that is this late shows a stall. */
const LATE_MS = 50;
/** Stalls are averaged over this time. The limits keep one pause or outage from making a node slow, or a path lossy. */
const STALL_WINDOW_MS = 10_000;
const MAX_STALL_MS = 1500;
const MAX_BURST = 3;
/** A longer gap in the sequence is a partition or a restart. */
const MAX_GAP = 12;
const LOSS_SMOOTHING = 0.02;

interface Peer {
  report: HealthReport;
  at: number;
  seq: number;
  steadySince: number;
  loss: number;
  roundTripMs: number;
}

/**
 * Exchanges health reports with all configured nodes, members or not, while any of them suspects a fault. A healthy ring sends none.
 * They travel like the ring's messages, so they measure what the ring suffers, on every transport.
 *
 * Only a lost packet, a broken path or a change of the ring keeps the reports at their full rate. Mere delays get the low rate, because
 * busy hosts would otherwise double their packets, and so prolong the delays.
 */
export class HealthReports {
  /** This node is among them. */
  private readonly peers = new Map<number, Peer>();
  private readonly timer: Timer;
  private readonly startedAt: number;
  /** Undefined while the relay is not in force. */
  private relays: ReadonlyMap<number, number> | undefined;
  private dueAt = Infinity;
  private tickAt = 0;
  private ticks = 0;
  private seq = 0;
  private stalled = 0;
  private stalledAt = -Infinity;
  private asksUntil = -Infinity;
  private reportsUntil = -Infinity;
  private fullRateUntil = -Infinity;
  /** As of the last token visit. */
  private visitAt = Infinity;
  private requests = 0;
  private tokensLate = 0;

  /** `reviewPaths` is called at each tick, with no paths while the relay is not in force. */
  constructor(
    private readonly ring: RingState,
    private readonly damping: FlapDamping,
    private readonly state: () => ServingState,
    private readonly reviewPaths: (reports: readonly HealthReport[], paths: readonly PathFault[]) => void,
  ) {
    this.timer = ring.clock.timer(() => this.tick());
    this.startedAt = ring.clock.now();
  }

  /** The faulty paths, and the nodes that report. */
  get diagnosis() {
    const peers = this.recentPeers(this.ring.clock.now());
    const reports = peers.map(({ report }) => report);
    const nodes = peers.map(({ report, roundTripMs }) => {
      const { from: nodeId, stalled, waitMs } = report;
      return { nodeId, stalled, slow: isSlow(report, reports), waitMs, roundTripMs };
    });
    return { paths: pathFaults(this.ring.nodeId, reports, this.silenceMs), nodes };
  }

  stop(): void {
    this.timer.stop();
  }

  tokenArrived(now: number): void {
    const { retransmitRequests, tokensLate, rotationMs } = this.ring.statistics;
    const overdueMs = now - this.visitAt - this.ring.holdMs;
    const isLate = overdueMs > 2 * LATE_MS || rotationMs > LATE_MS;
    const wasRetransmitted = tokensLate !== this.tokensLate && now > this.reportsUntil + REST_MS;
    if (retransmitRequests !== this.requests) this.suspect(now);
    else if (isLate || wasRetransmitted) this.ask(now);
    this.visitAt = now;
    this.requests = retransmitRequests;
    this.tokensLate = tokensLate;
  }

  relaysChanged(relays: ReadonlyMap<number, number> | undefined): void {
    this.relays = relays;
    if (relays?.size) this.suspect(this.ring.clock.now());
  }

  /** Reacts to a sign of a fault. */
  suspect(now: number): void {
    this.fullRateUntil = now + FULL_RATE_MS;
    this.ask(now);
  }

  received(report: HealthReport): void {
    const { nodeId, nodes, members, clock } = this.ring;
    if (report.from === nodeId || !nodes.has(report.from)) return;
    const now = clock.now();
    this.record(report, now);
    if (!members.includes(report.from)) this.suspect(now);
    else if (report.asks) this.reportFor(this.silenceMs / 2, now);
    if (
      report.receptions.some(
        ({ loss, silentMs }) => (loss > 0 && silentMs < this.silenceMs) || this.isOverdue(silentMs),
      )
    )
      this.fullRateUntil = Math.max(this.fullRateUntil, now + this.silenceMs);
    if (report.waitMs > 0 && report.seq > 0) this.send(this.report(0, now), report.from);
    this.damping.reportReceived(report, now);
  }

  private get ticksPerReport(): number {
    return Math.max(1, Math.floor(this.ring.nodes.size / REPORTS_PER_TICK));
  }

  private get silenceMs(): number {
    return SILENT_REPORTS * this.ticksPerReport * TICK_MS;
  }

  private recentPeers(now: number): Peer[] {
    return [...this.peers.values()].filter(({ at }) => now - at < this.silenceMs);
  }

  private ask(now: number): void {
    this.asksUntil = now + ASK_MS;
    this.reportFor(ASK_MS, now);
  }

  private reportFor(ms: number, now: number): void {
    if (now > this.reportsUntil + REST_MS) this.fullRateUntil = now + FULL_RATE_MS;
    this.reportsUntil = Math.max(this.reportsUntil, now + ms);
    if (this.dueAt > now + TICK_MS) this.schedule(0, now);
  }

  private schedule(delayMs: number, now: number): void {
    this.dueAt = now + delayMs;
    this.timer.start(delayMs);
  }

  private tick(): void {
    const { ring, damping } = this;
    const now = ring.clock.now();
    const isLate = now - this.dueAt >= LATE_MS;
    if (isLate) this.stalledAt = now;
    // A daemon that has just started is loading its code and its state.
    const stallMs = isLate && now - this.startedAt > STALL_WINDOW_MS ? Math.min(now - this.dueAt, MAX_STALL_MS) : 0;
    this.stalled = this.stalled * Math.exp((this.tickAt - now) / STALL_WINDOW_MS) + stallMs / STALL_WINDOW_MS;
    this.tickAt = now;
    if (stallMs > 2 * LATE_MS) this.ask(now);
    // The ticks go on at the low rate too, so that all nodes measure their stalls alike.
    if (this.skipsTick(now)) return this.schedule(TICK_MS, now);
    const peers = this.recentPeers(now);
    const reports = peers.map(({ report }) => report);
    const paths = pathFaults(ring.nodeId, reports, this.silenceMs);
    this.reviewPaths(reports, this.relays ? paths : []);
    const isLossy = peers.some(({ loss }) => loss > LOSSY / 3);
    const isBroken = Boolean(this.relays?.size) || paths.length > 0;
    if (isLossy || isBroken || ring.phase !== 'operational') this.suspect(now);
    const isActive = now < this.reportsUntil;
    // An incomplete ring keeps reporting slowly, because a missing node may hear it.
    if (ring.isWaiting) this.schedule(Math.min(TICK_MS, damping.leaseMs / REPORTS_PER_LEASE), now);
    else if (isActive) this.schedule(TICK_MS, now);
    else if (ring.members.length < ring.nodes.size) this.schedule(this.silenceMs / 3, now);
    else this.dueAt = Infinity;
    const takesTurns = isActive && this.isFullRate(now) && !ring.isWaiting && stallMs === 0;
    if (takesTurns && this.ticks++ % this.ticksPerReport !== 0) return;
    const report = this.report(++this.seq, now);
    this.record(report, now);
    this.send(report);
  }

  /** With the relay the paths decide who may be a member, so a few lost reports must not look like a broken path. */
  private isFullRate(now: number): boolean {
    return now < this.fullRateUntil || this.relays !== undefined;
  }

  /** Whether the reports have the low rate, and this node's next one is not due. */
  private skipsTick(now: number): boolean {
    const { nodeId, isWaiting, phase } = this.ring;
    if (this.isFullRate(now) || now >= this.reportsUntil || isWaiting || phase !== 'operational') return false;
    if (now - this.dueAt > this.silenceMs / 2 || [...this.peers.values()].some(({ at }) => this.isOverdue(now - at))) {
      // The missing reports may wait in this node's socket, so it states their silence only at the next tick.
      this.fullRateUntil = now + this.silenceMs;
      return true;
    }
    return now - (this.peers.get(nodeId)?.at ?? -Infinity) < this.silenceMs / LOW_RATE_REPORTS;
  }

  /** A report at the low rate is missing. All nodes then use the full rate, so that a lossy path is not taken for a broken one. */
  private isOverdue(silentMs: number): boolean {
    return silentMs > this.silenceMs / 2 && silentMs < this.silenceMs;
  }

  private record(report: HealthReport, now: number): void {
    let peer = this.peers.get(report.from);
    if (peer === undefined || now - peer.at > this.silenceMs) {
      peer = { report, at: now, seq: report.seq, steadySince: now, loss: 0, roundTripMs: 0 };
      this.peers.set(report.from, peer);
    }
    // A node that did not run may have dropped reports itself.
    const hasRun = now - this.dueAt < LATE_MS && this.stalledAt < peer.at - TICK_MS;
    peer.report = report;
    peer.at = now;
    const own = report.receptions.find(({ nodeId }) => nodeId === this.ring.nodeId);
    if (own !== undefined && own.steadyMs > 0 && own.silentMs < this.silenceMs) {
      const sampleMs = Math.max(0, (now - own.echo - own.silentMs) | 0);
      // The estimate falls at once and rises slowly, because a stall is no distance.
      peer.roundTripMs = Math.min(sampleMs, peer.roundTripMs + (sampleMs - peer.roundTripMs) / 8);
    }
    const missing = report.seq - peer.seq - 1;
    if (report.seq === 0 || (missing < 0 && missing > -MAX_GAP)) return;
    const lost = hasRun && missing > 0 && missing <= MAX_GAP && peer.seq > 0 ? Math.min(missing, MAX_BURST) : 0;
    peer.loss = (1 - (1 - peer.loss) * (1 - LOSS_SMOOTHING) ** lost) * (1 - LOSS_SMOOTHING);
    peer.seq = report.seq;
  }

  private report(seq: number, now: number): HealthReport {
    const { ring, damping } = this;
    const receptionOf = (nodeId: number): Reception => {
      const { at = this.startedAt, steadySince = at, loss = 0, report } = this.peers.get(nodeId) ?? {};
      const isMember = ring.members.includes(nodeId);
      const via = this.relays?.get(nodeId) ?? 0;
      return { nodeId, isMember, via, loss, silentMs: now - at, steadyMs: at - steadySince, echo: report?.sentAt ?? 0 };
    };
    return {
      from: ring.nodeId,
      seq,
      sentAt: now >>> 0,
      sinceExpiryMs: now - damping.expiredAt,
      waitMs: damping.waitMs,
      asks: now < this.asksUntil,
      state: this.state(),
      stalled: Math.min(1, this.stalled),
      receptions: [...ring.nodes].filter((_, i) => reportBytes(i + 1) <= ring.payloadBytes).map(receptionOf),
    };
  }

  private send(report: HealthReport, to?: number): void {
    const { ring } = this;
    const bytes = reportBytes(report.receptions.length);
    ring.sendControl(to, bytes, (offset) => encodeReport(ring.view, offset, report, ring.littleEndian));
  }
}
