interface Counted {
  readonly overhead: number;
}

/** The running total of the overhead of all queues and groups. */
export class OverheadTotal {
  bytes = 0;
  private readonly counted = new Map<Counted, number>();

  /** Call it after every change. A node that joins counts everything again, and must get the same total. */
  update(one: Counted): void {
    const { overhead } = one;
    this.bytes += overhead - (this.counted.get(one) ?? 0);
    this.counted.set(one, overhead);
  }

  remove(one: Counted): void {
    this.bytes -= this.counted.get(one) ?? 0;
    this.counted.delete(one);
  }
}
