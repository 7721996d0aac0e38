import { Fifo } from '../../base/fifo.js';
import { SEVERITIES } from '../../base/logger.js';
import { createLogger, Transport, type WinstonLogger } from './winston.js';
import type { LogLine } from '../../base/log-line.js';
import type { Sink } from './sink.js';

/** The limit of lines queued for one target; further lines are dropped and counted. */
const QUEUE_LIMIT = 8192;
/** Lines written per turn of the event loop, so that a burst does not stall the ring. */
const LINES_PER_TURN = 64;

const LEVEL = Symbol.for('level');
const MESSAGE = Symbol.for('message');
const levels = Object.fromEntries(SEVERITIES.map((severity, rank) => [severity, rank]));

/** The record that winston carries from a target's queue to its transport. */
interface Info {
  level: string;
  message: string;
  [LEVEL]: string;
  [MESSAGE]: string;
}

/** A winston transport that writes all buffered lines in one call of its sink. */
class SinkTransport extends Transport {
  constructor(private readonly deliver: (lines: string[]) => Promise<void>) {
    super({ level: SEVERITIES[SEVERITIES.length - 1]! });
  }

  override log(info: Info, next: () => void): void {
    void this.deliver([info[MESSAGE]]).then(next);
  }

  override logv(writes: readonly { chunk: Info }[], next: () => void): void {
    void this.deliver(writes.map((write) => write.chunk[MESSAGE])).then(next);
  }
}

/**
 * One log destination. A caller only queues a line; winston formats and writes it on later turns of the event loop. Each target has
 * its own queue and winston logger, so that a stuck target blocks no other.
 */
export class LogTarget {
  private readonly queue = new Fifo<LogLine>();
  private readonly winston: WinstonLogger;
  private scheduled = false;
  private blocked = false;
  /** Lines lost since the last report of a loss. */
  private unreported = 0;
  /** Lines accepted and not yet written or lost. */
  private pending = 0;
  private waiting: (() => void)[] = [];
  /** The error of the sink's last write; undefined if that succeeded. */
  failure: string | undefined;
  /** Lines lost so far: the queue was full or the sink failed. */
  lost = 0;

  /**
   * @param format formats a line for this target
   * @param onFailure called once when writing begins to fail
   */
  constructor(
    readonly sink: Sink,
    private readonly format: (line: LogLine) => string,
    private readonly onFailure: (error: Error) => void,
  ) {
    this.winston = createLogger({
      levels,
      level: SEVERITIES[SEVERITIES.length - 1]!,
      // A line is formatted when it leaves the queue, so winston has nothing to format.
      format: { transform: (info) => info },
      transports: [new SinkTransport((lines) => this.deliver(lines))],
    });
    this.winston.on('drain', () => {
      this.blocked = false;
      this.schedule();
    });
  }

  push(line: LogLine): void {
    if (this.unreported > 0 && this.failure === undefined) this.reportLost(line);
    if (this.enqueue(line)) return;
    this.lost++;
    this.unreported++;
  }

  /** Settles when every line accepted so far is written or lost. */
  flush(): Promise<void> {
    return this.pending === 0 ? Promise.resolve() : new Promise((resolve) => this.waiting.push(resolve));
  }

  async reopen(): Promise<void> {
    await this.sink.reopen?.();
  }

  async close(): Promise<void> {
    await this.flush();
    this.winston.close();
    await this.sink.close?.();
  }

  private schedule(): void {
    if (this.scheduled || this.blocked) return;
    this.scheduled = true;
    setImmediate(() => this.drain());
  }

  private drain(): void {
    this.scheduled = false;
    for (let turn = 0; turn < LINES_PER_TURN && !this.blocked; turn++) {
      const line = this.queue.shift();
      if (line === undefined) return;
      this.write(line);
    }
    if (this.queue.length > 0) this.schedule();
  }

  /** Lost lines are reported once, at the gap: before the first line that fits the queue again. */
  private reportLost(next: LogLine): void {
    const text = `${this.unreported} lines of this log were lost, because they could not be written fast enough`;
    const report = { ...next, rank: SEVERITIES.indexOf('warning'), subsystem: 'MAIN', text };
    if (this.enqueue(report)) this.unreported = 0;
  }

  private enqueue(line: LogLine): boolean {
    if (this.queue.length === QUEUE_LIMIT) return false;
    this.queue.push(line);
    this.pending++;
    this.schedule();
    return true;
  }

  private write(line: LogLine): void {
    const level = SEVERITIES[line.rank]!;
    const info: Info = { level, message: line.text, [LEVEL]: level, [MESSAGE]: this.format(line) };
    this.blocked = !this.winston.write(info);
  }

  private async deliver(lines: string[]): Promise<void> {
    try {
      await this.sink.write(lines);
      this.failure = undefined;
    } catch (error) {
      this.lost += lines.length;
      this.unreported += lines.length;
      if (this.failure === undefined) this.onFailure(error as Error);
      this.failure = (error as Error).message;
    }
    this.pending -= lines.length;
    if (this.pending > 0) return;
    for (const done of this.waiting.splice(0)) done();
  }
}
