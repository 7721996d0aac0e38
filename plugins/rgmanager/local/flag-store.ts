import type { Clock, Logger, Store, Timer } from 'chorale/sdk/engine';
import type { Flags } from '../model/state.js';

const KEY = 'flags';
/** The store does not report the end of a write. */
const POLL_MS = 5;
const WRITE_TIMEOUT_MS = 5000;

/** Keeps the flags `disabled`, `frozen` and `failed` on this node's disk, so that they survive a restart of all nodes. */
export class FlagStore {
  flags: Flags = {};
  private text = '{}';
  private version = 0;
  private deadline = 0;
  private readonly poll: Timer;

  constructor(
    private readonly store: Store,
    private readonly clock: Clock,
    private readonly saved: (version: number, hasFailed: boolean) => void,
  ) {
    this.poll = clock.timer(() => this.check());
  }

  load(log: Logger): void {
    // An I/O error fails the start: this may be the only node that knows that a service must not run.
    const bytes = this.store.load(KEY);
    if (bytes === undefined) return;
    try {
      const text = new TextDecoder().decode(bytes);
      const flags = JSON.parse(text) as Flags;
      const isValid = (entry: unknown): boolean => Array.isArray(entry) && [0, 1].every((at) => entry[at] >= 0);
      if (Array.isArray(flags) || !Object.values(flags).every(isValid)) throw new Error('it has an unknown format');
      [this.flags, this.text] = [flags, text];
    } catch (error) {
      const cause = (error as Error).message;
      log.log('error', `Cannot read which services are disabled or frozen (${cause}); the other nodes' copies apply`);
    }
  }

  /** Reports through `saved` when this version is on the disk. */
  save(flags: Flags, version: number): void {
    if (version === this.version) return;
    this.version = version;
    this.flags = { ...flags };
    const text = JSON.stringify(flags);
    if (text !== this.text) this.store.save(KEY, new TextEncoder().encode(text));
    this.text = text;
    this.deadline = this.clock.now() + WRITE_TIMEOUT_MS;
    this.check();
  }

  /** The next `save` reports even if its version is the last one's. */
  forgetVersion(): void {
    this.version = 0;
    this.poll.stop();
  }

  private check(): void {
    const isKept = (this.store.kept?.(KEY) ?? 'yes') === 'yes';
    if (isKept || this.clock.now() >= this.deadline) this.saved(this.version, !isKept);
    else this.poll.start(POLL_MS);
  }
}
