/** More than a service normally logs, and little enough not to delay the ring. */
const MAX_BYTES_PER_SECOND = 1 << 20;

/** Rate-limits a program's output, and reports the number of dropped bytes. */
export class OutputLimit {
  private room = MAX_BYTES_PER_SECOND;
  private dropped = 0;
  private since = 0;

  constructor(
    private readonly now: () => number,
    private readonly pass: (bytes: Uint8Array) => void,
  ) {}

  take(bytes: Uint8Array): void {
    if (this.now() - this.since >= 1000) this.begin();
    if (bytes.length > this.room) {
      this.dropped += bytes.length;
      this.room = 0;
      return;
    }
    this.room -= bytes.length;
    this.pass(bytes);
  }

  /** Starts a new interval. Called after each second and at the end of the output. */
  begin(): void {
    this.since = this.now();
    this.room = MAX_BYTES_PER_SECOND;
    if (this.dropped > 0) this.pass(new TextEncoder().encode(`\n(${this.dropped} more bytes were dropped)\n`));
    this.dropped = 0;
  }
}
