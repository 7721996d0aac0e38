/** The weight of a new sample in the moving average. */
const SHARE = 1 / 8;

/** Write latency, in microseconds. */
export class WriteTimes {
  lastWriteUs = 0;
  averageWriteUs = 0;

  add(milliseconds: number): void {
    const isFirst = this.lastWriteUs === 0;
    this.lastWriteUs = Math.round(milliseconds * 1000);
    this.averageWriteUs = isFirst
      ? this.lastWriteUs
      : Math.round(this.averageWriteUs + SHARE * (this.lastWriteUs - this.averageWriteUs));
  }
}
