/** More than a service normally logs, and little enough not to delay the ring. */
const BYTES_A_SECOND = 1 << 20;

/** Rate-limits a program's output, and reports the number of dropped bytes. */
export class OutputLimit {
  private room = BYTES_A_SECOND;
  private left = 0;
  private since = 0;

  constructor(
    private readonly now: () => number,
    private readonly pass: (bytes: Uint8Array) => void,
  ) {}

  take(bytes: Uint8Array): void {
    if (this.now() - this.since >= 1000) this.begin();
    if (bytes.length > this.room) {
      this.left += bytes.length;
      this.room = 0;
      return;
    }
    this.room -= bytes.length;
    this.pass(bytes);
  }

  /** Starts a new interval. Called after each second and at the end of the output. */
  begin(): void {
    this.since = this.now();
    this.room = BYTES_A_SECOND;
    if (this.left > 0) this.pass(new TextEncoder().encode(`\n(${this.left} bytes more are left out)\n`));
    this.left = 0;
  }
}
