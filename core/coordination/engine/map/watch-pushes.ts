import { ClusterError } from '../../../protocol/sessions.js';
import type { Connection, PartHost } from '../../../replication/sessions/part.js';
import { PUSHED_PAGE } from '../../protocol/map.js';
import type { Page, Poll } from '../../protocol/map.proto.js';

/** A watch that has not polled again within these limits has ended, or its reader is busy. */
const MAX_PAUSE_MS = 5000;
const MAX_PUSHED_BYTES = 1024 * 1024;
/** The estimated memory of a change without its key and value. */
const CHANGE_BYTES = 128;

interface PausedWatch {
  readonly poll: Poll;
  readonly since: number;
  /** The client has the changes up to this revision. */
  after: number;
  bytes: number;
}

/** Between two polls, a watch would fall behind a topic's message. So its changes are sent ahead of that message, without a poll. */
export class WatchPushes {
  /** By `Poll.watch`, the oldest first. */
  private readonly paused = new WeakMap<Connection, Map<number, PausedWatch>>();

  constructor(
    private readonly host: Pick<PartHost<unknown>, 'clock' | 'revision' | 'notify'>,
    private readonly changesAfter: (poll: Poll, after: number) => Page,
  ) {}

  polled(connection: Connection, { watch }: Poll): void {
    if (watch !== undefined) this.paused.get(connection)?.delete(watch);
  }

  answered(connection: Connection, poll: Poll, { revision }: Page): void {
    if (poll.watch === undefined || revision < poll.after) return;
    const watches = this.watchesOf(connection) ?? new Map<number, PausedWatch>();
    watches.set(poll.watch, { poll, since: this.host.clock.now(), after: revision, bytes: 0 });
    this.paused.set(connection, watches);
  }

  push(connection: Connection): void {
    const watches = this.watchesOf(connection);
    if (watches === undefined) return;
    for (const [number, watch] of watches) {
      try {
        while (watch.after < this.host.revision && watch.bytes < MAX_PUSHED_BYTES) this.pushPage(connection, watch);
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        // Its next poll gets the same error.
        watches.delete(number);
      }
    }
  }

  private pushPage(connection: Connection, watch: PausedWatch): void {
    const { poll, after } = watch;
    const { items, revision } = this.changesAfter(poll, after);
    watch.after = revision;
    watch.bytes += items.reduce((sum, { key, value }) => sum + CHANGE_BYTES + key.length + value.length, CHANGE_BYTES);
    this.host.notify(connection, PUSHED_PAGE, { watch: poll.watch!, after, items, revision });
  }

  private watchesOf(connection: Connection): Map<number, PausedWatch> | undefined {
    const watches = this.paused.get(connection);
    if (watches === undefined) return undefined;
    for (const [number, { since }] of watches) {
      if (this.host.clock.now() - since < MAX_PAUSE_MS) break;
      watches.delete(number);
    }
    return watches;
  }
}
