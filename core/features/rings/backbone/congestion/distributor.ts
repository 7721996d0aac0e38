import type { FrameMemory } from '../../../../totem/net/frame-memory.js';
import type { Pacing } from '../../../../totem/net/transport.js';
import type { Routes } from './routes.js';
import type { Stream } from './stream.js';
import type { Streams } from './streams.js';

/** Totem's sort queue holds about five rotations of this many frames. */
const MAX_VISIT_FRAMES = 3000;
/** A stream's queue lasts for this many rotations and this time, so that it does not run empty before the next token. */
const QUEUE_ROTATIONS = 1.5;
const QUEUE_MS = 100;
/** Totem's own retransmissions carry about this many frames per visit around a broken path. */
const DETOUR_FRAMES = 8;
const ROTATION_SMOOTHING = 0.25;
/** A longer time between two visits, as a share of the token timeout, is a pause and no rotation. */
const MAX_ROTATION_SHARE = 0.1;
const REPAIR_SHARE = 1 / 3;
/** Frames go from site to site until no line has limited the rate for this long. */
const CHAIN_MS = 5000;
/** A relay reports at this interval while frames wait that long. Its report lasts for three intervals. */
export const REPORT_MS = 100;

/** Chooses the streams for each frame, and lets Totem send only what the slowest of them carries. */
export class Distributor implements Pacing {
  tokenMs = 0;
  private readonly reports = new Map<number, { rate: number; queueMs: number; until: number }>();
  private rotationMs = 0;
  private visitAt = 0;
  private chainUntil = -Infinity;
  private chainedAt = -Infinity;

  constructor(
    public routes: Routes,
    private readonly streams: Streams,
    private readonly frames: FrameMemory,
  ) {}

  get repairMs(): number {
    return REPAIR_SHARE * this.tokenMs;
  }

  allowance(now: number): number {
    const elapsedMs = Math.min(now - this.visitAt, MAX_ROTATION_SHARE * this.tokenMs);
    this.visitAt = now;
    this.rotationMs += ROTATION_SMOOTHING * (elapsedMs - this.rotationMs);
    this.chooseRoute(now);
    const targetMs = QUEUE_ROTATIONS * this.rotationMs + QUEUE_MS;
    const { partners, relays } = this.routes;
    let allowed = MAX_VISIT_FRAMES;
    for (const partner of partners) allowed = Math.min(allowed, this.roomOf(partner, targetMs, now));
    const used = now < this.chainUntil ? 1 : relays.length;
    for (let i = 0; i < used; i++) allowed = Math.min(allowed, this.roomOf(relays[i]!, targetMs, now));
    for (const [nodeId, { rate, queueMs, until }] of this.reports) {
      // All senders fill a relay's queue, and learn of it late, so they slow down gradually.
      if (now < until) allowed = Math.min(allowed, rate * elapsedMs * (2 - queueMs / targetMs));
      else this.reports.delete(nodeId);
    }
    return Math.max(0, Math.ceil(allowed));
  }

  /** A frame that this gateway has numbered. */
  originate(frame: number, length: number, now: number): void {
    const { partners, relays } = this.routes;
    const copy = this.streams.copy(frame, length);
    if (copy < 0) return;
    for (const partner of partners) this.push(partner, copy, 0, now);
    if (now < this.chainUntil) this.push(relays[0]!, copy, relays.length, now);
    else for (const relay of relays) this.push(relay, copy, 1, now);
    this.frames.release(copy);
  }

  /** A frame that Totem retransmits. Its usual route has failed, so it takes no relay. */
  retransmit(frame: number, length: number, now: number): void {
    const copy = this.streams.copy(frame, length);
    if (copy < 0) return;
    for (const member of this.routes.members) this.push(member, copy, 0, now);
    this.frames.release(copy);
  }

  /** A received frame that is meant for `sites` sites, beginning with this one. */
  relay(frame: number, length: number, sites: number, now: number): void {
    const { partners, relays } = this.routes;
    const copy = this.streams.copy(frame, length);
    if (copy < 0) return;
    for (const partner of partners) this.push(partner, copy, 0, now);
    if (sites > 1 && relays.length > 0) {
      this.chainedAt = now;
      this.push(relays[0]!, copy, sites - 1, now);
    }
    this.frames.release(copy);
  }

  /** The stream for which relayed frames wait longest, if their senders should know. */
  relayBacklog(now: number): Stream | undefined {
    const { partners, relays } = this.routes;
    const targets = now - this.chainedAt < CHAIN_MS ? [...partners, ...relays.slice(0, 1)] : partners;
    return targets
      .map((nodeId) => this.streams.to(nodeId))
      .filter((stream) => stream.queueMs > REPORT_MS && !this.isBroken(stream, now))
      .sort((a, b) => b.queueMs - a.queueMs)[0];
  }

  reported(nodeId: number, rate: number, queueMs: number, now: number): void {
    if (rate > 0 && Number.isFinite(rate + queueMs))
      this.reports.set(nodeId, { rate, queueMs, until: now + 3 * REPORT_MS });
  }

  /** If the paths to several sites are congested, the own line may be. One copy then leaves it, and each site sends it to the next. */
  private chooseRoute(now: number): void {
    const { relays } = this.routes;
    if (relays.length < 2 || this.isBroken(this.streams.to(relays[0]!), now)) {
      this.chainUntil = -Infinity;
      return;
    }
    let limiting = 0;
    for (const relay of relays) limiting += Number(this.streams.to(relay).isLimiting(now));
    const needsChain = now < this.chainUntil ? limiting + this.reports.size > 0 : limiting > 1;
    if (needsChain) this.chainUntil = now + CHAIN_MS;
  }

  private roomOf(nodeId: number, targetMs: number, now: number): number {
    const stream = this.streams.to(nodeId);
    return this.isBroken(stream, now) ? DETOUR_FRAMES : stream.controller.rate * targetMs - stream.queued;
  }

  private push(nodeId: number, copy: number, sites: number, now: number): void {
    const stream = this.streams.to(nodeId);
    if (!this.isBroken(stream, now)) this.streams.push(stream, copy, sites, now);
  }

  /** The ring has outlasted the path. The stream takes no more frames until one of its probes is answered. */
  private isBroken(stream: Stream, now: number): boolean {
    return stream.silentMs(now) > this.tokenMs;
  }
}
