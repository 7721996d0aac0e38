import type { Clock, Timer } from 'chorale/sdk/engine';
import type { Report } from '../messages.proto.js';

/** The batching interval, for when hundreds of components start. A single report is not delayed. */
const BATCH_MS = 10;

/** Multicasts the results of orders: the first at once, those that follow closely in batches. */
export class Reports {
  private waiting: Report[] = [];
  private readonly pause: Timer;

  constructor(
    clock: Clock,
    private readonly send: (reports: Report[]) => void,
  ) {
    this.pause = clock.timer(() => {
      if (this.waiting.length > 0) this.flush();
    });
  }

  add(report: Report): void {
    this.waiting.push(report);
    if (!this.pause.running) this.flush();
  }

  private flush(): void {
    this.send(this.waiting);
    this.waiting = [];
    this.pause.start(BATCH_MS);
  }
}
