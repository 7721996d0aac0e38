import type { DiskRequest } from '../../../../core/base/service-disk.js';
import { DurableLog, type LogLimits, type OpenedLog } from '../../../../core/replication/storage/durable-log.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import { SimDisk } from '../../../../core/sdk/testing/sim-disk.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';

export const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** A log on a simulated disk, across the crashes of its process. */
export class LogBench {
  readonly disk: SimDisk;
  readonly lines: string[] = [];
  log!: DurableLog;
  /** The records of the snapshot that the log was opened with. */
  loaded: string[] = [];
  writes = 0;
  onDurable = (): void => undefined;
  rankOf: (metadata: Uint8Array) => number = () => 0;
  /** Sees each request, and may delay it. */
  intercept = (_request: DiskRequest, submit: () => void): void => submit();
  pauseMs = (): number => 0;
  readonly scheduler = new Scheduler();
  private clock: VirtualClock | undefined;

  constructor(
    private readonly limits: Partial<LogLimits> = {},
    seed = 1,
  ) {
    this.disk = new SimDisk(undefined, new Random(seed, 'disk'));
  }

  /** Kills the previous process, and opens the log. */
  open(isPowerLoss?: boolean): OpenedLog {
    this.crash(isPowerLoss);
    const clock = (this.clock = new VirtualClock(this.scheduler, 1));
    const disk = this.disk.volume.diskOf({ service: 'test', run: (_what, callback) => callback() }, clock);
    this.log = new DurableLog({
      disk: {
        submit: (request, done) => {
          if (request.op === 'write') this.writes++;
          this.intercept(request, () => disk.submit(request, done));
        },
      },
      clock,
      log: { enabled: () => true, log: (severity, text) => void this.lines.push(`${severity} ${text}`) },
      onDurable: () => this.onDurable(),
      rankOf: this.rankOf,
      pauseMs: this.pauseMs,
      limits: this.limits,
    });
    this.loaded = [];
    const load = (record: Uint8Array): void => void this.loaded.push(textOf(record));
    return this.wait((done) => this.log.open(load, done));
  }

  crash(isPowerLoss?: boolean): void {
    this.clock?.close();
    this.disk.volume.crash(isPowerLoss);
  }

  run(milliseconds: number): void {
    const end = this.scheduler.now + milliseconds;
    while (this.scheduler.next <= end) this.scheduler.step();
    this.scheduler.now = end;
  }

  /** Lets time pass until the callback is called. */
  wait<T = void>(start: (done: (value: T) => void) => void): T {
    const values: T[] = [];
    start((value) => void values.push(value));
    const end = this.scheduler.now + 60_000;
    while (values.length === 0) {
      if (this.scheduler.next > end) throw new Error('the callback was not called');
      this.scheduler.step();
    }
    return values[0]!;
  }

  /** Appends the entries, commits them, and waits until they are durable. */
  store(...texts: string[]): void {
    for (const text of texts) this.log.commit(this.log.append(1, bytesOf(text)));
    this.wait((done) => this.log.sync(done));
  }

  /** The entries after the snapshot. */
  get entries(): string[] {
    const { snapshot, lastIndex } = this.log;
    return Array.from({ length: lastIndex - snapshot.index }, (_, i) => textOf(this.log.entry(snapshot.index + 1 + i)));
  }

  get files(): Map<string, Uint8Array> {
    return this.disk.volume.contents();
  }
}
