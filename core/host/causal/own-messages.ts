/** Counts this node's multicasts, to tell when the ring has delivered those up to some point. */
export class OwnMessages {
  /** The number of the last one that a change has to follow. */
  last = 0;
  private sent = 0;
  private delivered = 0;
  private isCountExact = true;

  /** @param sendCount multicasts a number for `onCount`, and returns false if the ring has no room */
  constructor(private readonly sendCount: (count: number) => boolean) {}

  onSent(isMessage: boolean): void {
    this.sent++;
    if (isMessage) this.last = this.sent;
  }

  onDelivered(): void {
    this.delivered++;
  }

  /** A multicast may never be counted as delivered: it bears a satellite's name, or the ring has changed. */
  loseCount(): void {
    this.isCountExact = false;
  }

  onCount(count: number): void {
    this.delivered = Math.max(this.delivered, count);
  }

  isDelivered(number: number): boolean {
    if (number <= this.delivered) return true;
    this.isCountExact ||= this.sendCount(this.sent);
    return false;
  }
}
