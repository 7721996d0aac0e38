import type { Clock, Timer } from '../../../../base/clock.js';
import type { Transport } from '../../../../totem/net/transport.js';
import { MAX_ORF_TOKEN_BYTES } from '../../../../totem/wire/orf-token.js';

/** While frames wait, the token leaves at most this often. On a short, slow line it would otherwise take most of the rate. */
const MIN_ROTATION_MS = 25;
/** A lost token stops all sites for more than a rotation, so it crosses a busy line again after this time. */
const REPEAT_MS = 8;
/** Totem may retransmit a token every 10 ms, which suits a LAN. Further copies cross a busy line at this interval at most. */
const RETRANSMIT_MS = 100;

/** Passes on the token, ahead of the frames that wait for a line. */
export class TokenSender {
  private readonly frame: number;
  private readonly timer: Timer;
  private length = 0;
  private target = 0;
  private isWaiting = false;
  private repeats = false;
  private sentAt = -Infinity;

  constructor(
    private readonly link: Transport,
    private readonly clock: Clock,
  ) {
    this.frame = link.frames.allocate(MAX_ORF_TOKEN_BYTES);
    this.timer = clock.timer(() => this.transmit());
  }

  /** `send` must follow. */
  take(frame: number, length: number, target: number, isBusyLine: boolean): void {
    const { frames } = this.link;
    const from = frames.offsetOf(frame);
    const isRetransmission = isBusyLine && this.holds(from, length);
    if (isRetransmission && this.clock.now() - this.sentAt < RETRANSMIT_MS) return;
    frames.bytes.copyWithin(frames.offsetOf(this.frame), from, from + length);
    this.length = length;
    this.target = target;
    this.repeats = isBusyLine && !isRetransmission;
    this.isWaiting = true;
  }

  send(hasBacklog: boolean, now: number): void {
    if (!this.isWaiting) return;
    const waitMs = hasBacklog ? this.sentAt + MIN_ROTATION_MS - now : 0;
    if (waitMs > 0) this.timer.start(waitMs);
    else this.transmit();
  }

  stop(): void {
    this.isWaiting = false;
    this.timer.stop();
  }

  private holds(offset: number, length: number): boolean {
    const { frames } = this.link;
    const own = frames.offsetOf(this.frame);
    for (let i = 0; i < length; i++) if (frames.bytes[own + i] !== frames.bytes[offset + i]) return false;
    return true;
  }

  private transmit(): void {
    this.link.unicast(this.frame, this.length, this.target);
    this.link.flush();
    if (!this.isWaiting) return;
    this.stop();
    this.sentAt = this.clock.now();
    if (this.repeats) this.timer.start(REPEAT_MS);
  }
}
