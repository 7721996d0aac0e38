import { SharedFlagsImport } from 'chorale/sdk/internal';
import type { Clock, Logger, Store, Timer } from 'chorale/sdk/engine';
import { mergeFlags, type Flags } from '../model/state.js';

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
  private readonly migration: SharedFlagsImport;

  constructor(
    nodeId: number,
    private readonly store: Store,
    private readonly clock: Clock,
    private readonly saved: (version: number, hasFailed: boolean) => void,
  ) {
    this.key = `node${nodeId}.flags`;
    this.migration = new SharedFlagsImport(nodeId, store);
    this.poll = clock.timer(() => this.check());
  }

  load(log: Logger): void {
    this.flags = this.read(this.key, log);
    this.text = JSON.stringify(this.flags);
    const imported = this.migration.begin();
    if (imported !== undefined) mergeFlags(this.flags, this.read(imported, log));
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
    if (text !== this.text) this.store.save(this.key, new TextEncoder().encode(text));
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
    if (isKept) this.migration.finish();
    if (isKept || this.clock.now() >= this.deadline) this.saved(this.version, !isKept);
    else this.poll.start(POLL_MS);
  }
}
