import type { Clock } from '../../../base/clock.js';

/** Handshakes per second from one address. This is also the burst size. */
const PER_SECOND = 10;
/** When this many addresses are tracked, idle ones are dropped. */
const MAX_ADDRESSES = 10_000;

/** Rate-limits the handshakes of each address, so that unauthenticated peers cannot starve satellites. */
export class Admission {
  /** By address: the time in milliseconds until which its allowance is used up. */
  private readonly busyUntil = new Map<string, number>();

  constructor(private readonly clock: Clock) {}

  /** Whether a handshake may start now. */
  begin(address: string): boolean {
    const now = this.clock.now();
    const busyUntil = Math.max(now, this.busyUntil.get(address) ?? now) + 1000 / PER_SECOND;
    if (busyUntil > now + 1000) return false;
    if (this.busyUntil.size >= MAX_ADDRESSES) this.forgetQuiet(now);
    this.busyUntil.set(address, busyUntil);
    return true;
  }

  private forgetQuiet(now: number): void {
    for (const [address, until] of this.busyUntil) if (until <= now) this.busyUntil.delete(address);
    // Under a distributed attack no address is idle, so the oldest are dropped.
    for (const address of this.busyUntil.keys()) {
      if (this.busyUntil.size < MAX_ADDRESSES) break;
      this.busyUntil.delete(address);
    }
  }
}
