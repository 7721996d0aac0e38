/** The time after which a missing answer counts as lost. It follows the measured round trips. */
export class RetransmissionTimeout {
  private smoothedMs: number | undefined;

  /** @param marginMs covers the scheduling of both nodes, which does not depend on their distance */
  constructor(private readonly marginMs: number) {}

  get ms(): number {
    return this.marginMs + 2 * (this.smoothedMs ?? 0);
  }

  /** A sample has a limit, so that one pause of a node does not delay the repair of later losses. */
  measured(roundTripMs: number): void {
    const sampleMs = Math.min(roundTripMs, 4 * this.ms);
    this.smoothedMs ??= sampleMs;
    this.smoothedMs += (sampleMs - this.smoothedMs) / 8;
  }
}
