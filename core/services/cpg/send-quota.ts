import { RequestPostponed } from '../../host/service-engine.js';

/** A bucket holds the bytes of this much time. */
const BURST_MS = 1000;
/** A message takes more room in a backlog than in its request. */
const REQUEST_COST_BYTES = 200;

/** A token bucket for the multicasts of one connection. A request of any length passes while the balance is positive. */
export class SendQuota {
  /** Throwing this makes a request wait for `resume`. */
  readonly postponed = new RequestPostponed(this);
  private balance: number;
  private waiting: (() => void) | undefined;

  constructor(private bytesPerSecond: number) {
    this.balance = this.burst;
  }

  get isExhausted(): boolean {
    return this.balance <= 0;
  }

  charge(bytes: number): void {
    this.balance -= bytes + REQUEST_COST_BYTES;
  }

  refill(elapsedMs: number, bytesPerSecond: number): void {
    const earned = (this.bytesPerSecond * elapsedMs) / 1000;
    this.bytesPerSecond = bytesPerSecond;
    this.balance = Math.min(this.burst, this.balance + earned);
  }

  whenRoom(listener: () => void): void {
    this.waiting = listener;
  }

  resume(): void {
    const { waiting } = this;
    this.waiting = undefined;
    waiting?.();
  }

  private get burst(): number {
    return (this.bytesPerSecond * BURST_MS) / 1000;
  }
}
