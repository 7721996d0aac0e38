import type { Clock, Logger, Store, Timer } from 'chorale/sdk/engine';
import { mergeFlags, type Flags } from '../model/state.js';

/** Releases up to 0.6.0 have only this file, so it is still written for a downgrade. Nodes with one state directory share it. */
const SHARED_KEY = 'flags';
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
  private readonly key: string;

  constructor(
    nodeId: number,
    private readonly store: Store,
    private readonly clock: Clock,
    private readonly saved: (version: number, hasFailed: boolean) => void,
  ) {
    this.key = `node${nodeId}.flags`;
    this.poll = clock.timer(() => this.check());
  }

  load(log: Logger): void {
    this.flags = this.read(this.key, log);
    this.text = JSON.stringify(this.flags);
    mergeFlags(this.flags, this.read(SHARED_KEY, log));
  }

  private read(key: string, log: Logger): Flags {
    // An I/O error fails the start: this may be the only node that knows that a service must not run.
    const bytes = this.store.load(key);
    if (bytes === undefined) return {};
    try {
      const flags = JSON.parse(new TextDecoder().decode(bytes)) as Flags;
      const isValid = (entry: unknown): boolean => Array.isArray(entry) && [0, 1].every((at) => entry[at] >= 0);
      if (Array.isArray(flags) || !Object.values(flags).every(isValid)) throw new Error('it has an unknown format');
      return flags;
    } catch (error) {
      const cause = (error as Error).message;
      log.log(
        'error',
        `Cannot read which services are disabled or frozen (rgmanager.${key}: ${cause}); the other copies apply`,
      );
      return {};
    }
  }

  /** Reports through `saved` when this version is on the disk. */
  save(flags: Flags, version: number): void {
    if (version === this.version) return;
    this.version = version;
    this.flags = { ...flags };
    const text = JSON.stringify(flags);
    if (text !== this.text) {
      const bytes = new TextEncoder().encode(text);
      this.store.save(this.key, bytes);
      this.store.save(SHARED_KEY, bytes);
    }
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
    const isKept = (this.store.kept?.(this.key) ?? 'yes') === 'yes';
    if (isKept || this.clock.now() >= this.deadline) this.saved(this.version, !isKept);
    else this.poll.start(POLL_MS);
  }
}
