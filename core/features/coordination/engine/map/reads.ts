import { Fifo } from '../../../../base/fifo.js';
import type { TurnTask } from '../../../../base/turns.js';
import { turnsOf } from '../../../../host/turns/scheduler.js';
import { MapOperations, quoted } from '../../protocol/map.js';
import type { Page, Poll, Range } from '../../protocol/map.proto.js';
import { ClusterError } from '../../../../client/protocol/sessions.js';
import { LATER } from '../../../../replication/replicated-engine.js';
import type { Connection, OpenCall, PartHost } from '../../../../replication/sessions/part.js';
import type { DurableKeys } from './cluster-keys.js';
import type { Change } from './change.js';
import type { Entry } from './entry.js';
import { MAX_HISTORY_BYTES, MAX_HISTORY_CHANGES, sizeOf } from './history.js';
import type { MapState } from './state.js';

const PAGE_BYTES = 256 * 1024;
const PAGE_ITEMS = 2000;
/** A waiting poll is answered when this share of the history has been replaced, so that a quiet watch stays resumable. */
const REFRESH_SHARE = 1 / 8;
const REMEDY = 'Start a new watch, which begins with the present values';

interface Waiting {
  readonly poll: Poll;
  readonly call: OpenCall<Page>;
}

/**
 * Serves reads and watches. A watch is a series of polls, each for the changes after the last revision that the client has. The node
 * therefore queues nothing for a slow client, and any node can continue the watch.
 */
export class MapReads {
  /** The polls that wait for a change, by key or prefix. */
  private readonly byKey = new Map<string, Set<Waiting>>();
  private readonly byPrefix = new Map<string, Set<Waiting>>();
  /** The lengths of those prefixes, and perhaps of earlier ones. */
  private readonly prefixLengths = new Set<number>();
  /** Polls to answer, in all and by connection. Each has missed nothing up to its `after`. */
  private readonly due = new Fifo<Waiting>();
  private readonly dueOf = new WeakMap<Connection, Set<Waiting>>();
  private replacedShare = 0;
  private readonly answering: TurnTask;

  constructor(
    private readonly host: PartHost<MapState>,
    clusterKeys: DurableKeys,
  ) {
    host.serveRead(MapOperations.read, (range, call) => {
      // Keys that wait for their import must not seem to be missing.
      const mayBeShared = range.key.startsWith('cluster.') || (range.prefix && 'cluster.'.startsWith(range.key));
      const waits = mayBeShared && clusterKeys.listener?.afterImport(() => call.reply(this.read(range)));
      return waits === true ? LATER : this.read(range);
    });
    host.serveQuery(MapOperations.readStale, (range) => this.read(range));
    host.serveQuery(MapOperations.poll, (poll, call) => this.poll(poll, call));
    host.serveRead(MapOperations.pollCurrent, (poll, call) => this.poll(poll, call));
    this.answering = turnsOf(host.context).task(() => this.answerNext());
  }

  get watches(): number {
    return [...this.byKey.values(), ...this.byPrefix.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /** The polls are answered later, when the whole transaction has been applied. */
  changed(change: Entry): void {
    const { key, revision } = change;
    if (this.byKey.size > 0) this.wake(this.byKey, key, revision - 1);
    for (const length of this.prefixLengths)
      if (length <= key.length) this.wake(this.byPrefix, key.slice(0, length), revision - 1);
    this.replacedShare += Math.max(1 / MAX_HISTORY_CHANGES, sizeOf(change) / MAX_HISTORY_BYTES);
    if (this.replacedShare < REFRESH_SHARE) return;
    this.replacedShare = 0;
    this.wakeAll(revision - 1);
  }

  /** Answers those polls of a client that have changes. */
  answerPolls(connection: Connection): void {
    const due = this.dueOf.get(connection);
    if (due !== undefined) for (const waiting of due) this.answer(waiting);
  }

  /** The state was replaced, so the polls may have missed changes. */
  replaced(): void {
    this.wakeAll(0);
  }

  private read({ key, prefix, after }: Range): Page {
    const { state, revision } = this.host;
    if (!prefix) {
      const entry = state.entries.view(key);
      return { items: entry === undefined ? [] : [entry], revision, more: false };
    }
    const items: Entry[] = [];
    let bytes = 0;
    for (const found of state.entries.keysFrom(after ?? key)) {
      if (!found.startsWith(key)) break;
      if (found === after) continue;
      if (bytes >= PAGE_BYTES || items.length >= PAGE_ITEMS) return { items, revision, more: true };
      items.push(state.entries.view(found)!);
      bytes += sizeOf(items.at(-1)!);
    }
    return { items, revision, more: false };
  }

  private poll(poll: Poll, call: OpenCall<Page>): Page | typeof LATER {
    const page = this.changesAfter(poll, poll.after);
    if (!poll.wait || page.items.length > 0 || page.revision < poll.after) return page;
    const waiting = { poll: { ...poll, after: page.revision }, call };
    const table = poll.prefix ? this.byPrefix : this.byKey;
    const polls = table.get(poll.key) ?? new Set();
    table.set(poll.key, polls.add(waiting));
    if (poll.prefix) this.prefixLengths.add(poll.key.length);
    call.onCancel = (): void => {
      polls.delete(waiting);
      if (polls.size === 0 && table.get(poll.key) === polls) table.delete(poll.key);
    };
    return LATER;
  }

  /** A page ends between two revisions. */
  private changesAfter({ key, prefix }: Poll, after: number): Page {
    const { state, revision } = this.host;
    const items: Change[] = [];
    if (state.history.gaps.some((gap) => after > gap.after && after < gap.before)) {
      const text = `revision ${after} was lost when the cluster was restored from a backup, or the operator accepted a loss`;
      throw new ClusterError('COMPACTED', `${text}. ${REMEDY}`);
    }
    // A key that is still as it was has missed nothing, however short the history is.
    if (!prefix && (state.entries.info(key)?.revision ?? Infinity) <= after) return { items, revision, more: false };
    if (after < state.history.compacted) {
      const text =
        `the changes of ${quoted(key)} after revision ${after} are no longer kept: the history has the last ${MAX_HISTORY_CHANGES} ` +
        `changes or ${MAX_HISTORY_BYTES / 2 ** 20} MiB. ${REMEDY}`;
      throw new ClusterError('COMPACTED', text);
    }
    let bytes = 0;
    for (const change of state.history.after(after, key, prefix)) {
      const last = items.at(-1)?.revision ?? 0;
      if ((bytes >= PAGE_BYTES || items.length >= PAGE_ITEMS) && change.revision > last) {
        return { items, revision: last, more: true };
      }
      items.push(change);
      bytes += sizeOf(change);
    }
    return { items, revision, more: false };
  }

  private wakeAll(complete: number): void {
    for (const table of [this.byKey, this.byPrefix]) for (const key of table.keys()) this.wake(table, key, complete);
    this.prefixLengths.clear();
  }

  private wake(table: Map<string, Set<Waiting>>, key: string, complete: number): void {
    const polls = table.get(key);
    if (polls === undefined) return;
    table.delete(key);
    for (const waiting of polls) {
      const { connection } = waiting.call;
      waiting.poll.after = Math.max(complete, waiting.poll.after);
      this.due.push(waiting);
      this.dueOf.set(connection, (this.dueOf.get(connection) ?? new Set<Waiting>()).add(waiting));
    }
    this.answering.schedule();
  }

  private answerNext(): boolean {
    if (this.due.length > 0) this.answer(this.due.shift()!);
    return this.due.length > 0;
  }

  private answer(waiting: Waiting): void {
    const { poll, call } = waiting;
    if (!this.dueOf.get(call.connection)!.delete(waiting)) return;
    try {
      call.reply(this.changesAfter(poll, poll.after));
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      call.fail(error);
    }
  }
}
