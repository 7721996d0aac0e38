import type { Clock, Timer } from '../base/clock.js';
import type { Disk } from '../base/disk.js';
import type { Logger } from '../base/logger.js';
import type { Kept, Store } from '../base/store.js';

const KEY = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$/;

/** `kept` reports a slower write as failed, although it may still succeed. */
const LATE_WRITE_MS = 250;
/** A slower write is logged. */
const HUNG_WRITE_MS = 5000;
const FIRST_RETRY_MS = 1000;
const MAX_RETRY_MS = 30_000;
/** The interval between log lines about a persisting failure. */
const REMINDER_MS = 600_000;

interface Entry {
  readonly bytes: Uint8Array;
  kept: Kept;
}

/**
 * The Store of a running node. The node never waits for a write: the latest value of each key is cached here and written in the
 * background, one key at a time. A failing or hanging disk is logged as an error and retried. A retry rewrites all keys, because the
 * disk may have been replaced.
 */
export class WriteBehindStore implements Store {
  private readonly entries = new Map<string, Entry>();
  private readonly waiting = new Set<string>();
  /** The start time of the write in progress. */
  private writingSince: number | undefined;
  /** A write failed since the last attempt to write everything. */
  private failing = false;
  private retryMs = FIRST_RETRY_MS;
  private readonly retryTimer: Timer;
  private readonly hangTimer: Timer;
  /** The reason why writes fail; undefined while they succeed. */
  failure: string | undefined;
  private loggedAt = -Infinity;
  private whenWritten: (() => void)[] = [];

  constructor(
    private readonly disk: Disk,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    this.retryTimer = clock.timer(() => this.writeAll());
    this.hangTimer = clock.timer(() => this.logFailure(`the disk has not answered for ${HUNG_WRITE_MS / 1000} s`));
  }

  load(key: string): Uint8Array | undefined {
    checkKey(key);
    const known = this.entries.get(key);
    if (known !== undefined) return known.bytes.slice();
    const bytes = this.disk.read(key);
    if (bytes !== undefined) this.entries.set(key, { bytes: bytes.slice(), kept: 'yes' });
    return bytes;
  }

  save(key: string, bytes: Uint8Array): void {
    checkKey(key);
    this.entries.set(key, { bytes: bytes.slice(), kept: 'not yet' });
    this.waiting.add(key);
    this.next();
  }

  kept(key: string): Kept {
    const kept = this.entries.get(key)?.kept ?? 'yes';
    const isLate = this.writingSince !== undefined && this.clock.now() - this.writingSince > LATE_WRITE_MS;
    return kept === 'not yet' && isLate ? 'no' : kept;
  }

  /** Resolves when all is written, or after `timeoutMs`. */
  flush(timeoutMs: number): Promise<void> {
    if (this.failing) this.writeAll();
    if (this.isWritten) return Promise.resolve();
    return new Promise((resolve) => {
      const deadline = this.clock.timer(resolve);
      deadline.start(timeoutMs);
      this.whenWritten.push(() => {
        deadline.stop();
        resolve();
      });
    });
  }

  /** No further attempt is made. */
  close(): void {
    this.retryTimer.stop();
    this.hangTimer.stop();
    this.waiting.clear();
  }

  private get isWritten(): boolean {
    return this.writingSince === undefined && this.waiting.size === 0 && !this.failing;
  }

  private next(): void {
    if (this.writingSince !== undefined) return;
    for (const key of this.waiting) {
      this.waiting.delete(key);
      this.write(key, this.entries.get(key)!);
      return;
    }
    if (!this.isWritten) return;
    if (this.failure !== undefined) this.logger.log('notice', 'The state directory is writable again');
    this.failure = undefined;
    this.retryMs = FIRST_RETRY_MS;
    for (const done of this.whenWritten.splice(0)) done();
  }

  private write(key: string, entry: Entry): void {
    this.writingSince = this.clock.now();
    this.hangTimer.start(HUNG_WRITE_MS);
    this.disk.write(key, entry.bytes, (error) => {
      this.writingSince = undefined;
      this.hangTimer.stop();
      entry.kept = error === undefined ? 'yes' : 'no';
      if (error !== undefined) this.fail(`"${key}" cannot be written: ${error.message}`);
      this.next();
    });
  }

  private fail(why: string): void {
    this.failing = true;
    this.logFailure(why);
    if (this.retryTimer.running) return;
    this.retryTimer.start(this.retryMs);
    this.retryMs = Math.min(2 * this.retryMs, MAX_RETRY_MS);
  }

  private writeAll(): void {
    this.failing = false;
    for (const key of this.entries.keys()) this.waiting.add(key);
    this.next();
  }

  private logFailure(why: string): void {
    const now = this.clock.now();
    const isFirst = this.failure === undefined;
    this.failure = why;
    if (!isFirst && now - this.loggedAt < REMINDER_MS) return;
    this.loggedAt = now;
    this.logger.log(
      'error',
      `Cannot write to the state directory: ${why}. The node keeps running and retries; its persistent state is ` +
        'not saved until then. Free, mount or repair the disk of system.state_dir',
    );
  }
}

function checkKey(key: string): void {
  if (!KEY.test(key)) throw new Error(`"${key}" is not a valid store key: use letters, digits, _, - and .`);
}
