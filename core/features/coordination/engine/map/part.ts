import { invariant } from '../../../../base/invariant.js';
import { sortInSteps } from '../../../../base/sort-in-steps.js';
import type { Steps } from '../../../../base/turns.js';
import type { CmapValue } from '../../../../services/cmap/protocol.js';
import { TIMER_BYTES, type Budget, type Usage } from '../../budget/budget.js';
import { MapOperations } from '../../protocol/map.js';
import { Action, type Outcome, type Step } from '../../protocol/map.proto.js';
import { FOOTPRINT, type Footprint } from '../../../../replication/sessions/footprint.js';
import type { Part, PartHost, Session } from '../../../../replication/sessions/part.js';
import { isClusterKey } from './cmap-values.js';
import { CmapWrites } from './cmap-writes.js';
import { Entry } from './entry.js';
import { mapFootprint } from './footprint.js';
import { MapReads } from './reads.js';
import { MapState } from './state.js';
import { checkTransaction, type CheckedTransaction, type MapRoom } from './transaction.js';

const NO_VALUE = new Uint8Array(0);
/** The engine puts the part's id before the keys of its timers. */
const TIMERS = '1:';

/** The map of the coordination service. */
export class MapPart implements Part<MapState>, MapRoom {
  readonly id = 1;
  readonly name = 'map';
  /** For the cluster map's engine. */
  readonly clusterKeys: CmapWrites;
  readonly [FOOTPRINT]: Footprint;
  /** The results of idempotency keys share the map's budget. */
  results: PartHost<Usage> | undefined;
  readonly reads: MapReads;

  constructor(
    readonly host: PartHost<MapState>,
    readonly budget: () => Budget,
  ) {
    this.clusterKeys = new CmapWrites(host, (entry, cmap, imported) => this.write(entry, cmap, imported), budget);
    this[FOOTPRINT] = mapFootprint(host);
    this.reads = new MapReads(host, this.clusterKeys);
    host.serveChange(MapOperations.transact, ({ steps }, { session }) => this.transact(this.check(steps), session));
  }

  get used(): Usage {
    const { entries, bytes, storedBytes, sessionBytes } = this.host.state;
    const timers = this.host.deadlines!.tallyOf(TIMERS);
    const results = this.results?.state;
    return {
      size: entries.size,
      bytes,
      storedBytes: storedBytes + (results?.storedBytes ?? 0),
      heapBytes: sessionBytes + TIMER_BYTES * timers.count + timers.keyLength + (results?.heapBytes ?? 0),
    };
  }

  expires(key: string): boolean {
    return this.host.timerRemaining(key) !== undefined;
  }

  stage(): MapState {
    return new MapState();
  }

  snapshot(state: MapState, spareBytes?: number): Iterable<Uint8Array> {
    return state.snapshot(spareBytes);
  }

  load(stage: MapState, record: Uint8Array): void {
    stage.load(record);
  }

  sessionEnded({ id }: Session): void {
    this.host.inSteps!(this.removeKeysOf(id));
  }

  private *removeKeysOf(id: string): Steps {
    const keys = this.host.state.sessionKeys.get(id);
    // Sorted, because the order of the set depends on whether a snapshot has built it.
    for (const key of yield* sortInSteps(keys ?? [], (a, b) => (a < b ? -1 : 1))) {
      this.remove(key);
      yield;
    }
    invariant(!this.host.state.sessionKeys.has(id), 'no key outlives its session');
  }

  expired(key: string): void {
    this.remove(key);
  }

  revisionsSkipped(last: number): void {
    this.host.state.history.gaps.push({ after: last, before: this.host.revision });
    this.reads.replaced();
  }

  replaced(): void {
    this.reads.replaced();
    this.clusterKeys.listener?.replaced();
  }

  statusChanged(): void {
    this.clusterKeys.listener?.statusChanged();
  }

  stop(): void {
    this.clusterKeys.isStopped = true;
    this.statusChanged();
  }

  dump(): unknown {
    const { entries, bytes, history, cluster } = this.host.state;
    return {
      keys: entries.size,
      bytes,
      clusterKeys: cluster.size,
      compacted: history.compacted,
      watches: this.reads.watches,
    };
  }

  check(steps: readonly Step[]): CheckedTransaction {
    return checkTransaction(this.host.state, steps, this);
  }

  transact({ steps, cmapValues }: CheckedTransaction, session: Session): Outcome {
    const { host } = this;
    let revision = 0;
    let deleted = 0;
    for (const step of steps) {
      const { action, key, ttlMs } = step;
      const isSet = action === Action.SET;
      if (!isSet && (action === Action.CHECK || !host.state.entries.has(key))) continue;
      revision ||= host.nextRevision();
      if (!isSet) deleted++;
      const entry = Entry.view(key, isSet ? step.value : NO_VALUE, revision, isSet && step.session ? session.id : '');
      this.write(entry, cmapValues?.get(key), false);
      if (isSet && ttlMs > 0) host.startTimer(key, ttlMs);
    }
    return { revision: revision || host.revision, deleted };
  }

  private remove(key: string): void {
    if (!this.host.state.entries.has(key)) return;
    this.write(new Entry(key, NO_VALUE, this.host.nextRevision()), undefined, false);
  }

  private write(entry: Entry, cmap: CmapValue | undefined, imported: boolean): void {
    const { state } = this.host;
    const { key, revision } = entry;
    const last = state.entries.info(key)?.revision ?? 0;
    invariant(revision > last, "a key's revisions rise", revision, last);
    const { latest } = state.history;
    invariant(revision >= latest, 'the history is in the order of revisions', revision, latest);
    this.host.stopTimer(key);
    state.put(entry);
    invariant(state.entries.size > 0 || state.bytes === 0, 'only keys count towards the size of the map', state.bytes);
    state.history.add(entry);
    this.reads.changed(entry);
    if (!isClusterKey(key)) return;
    state.cluster.set(key, cmap, imported);
    this.clusterKeys.listener?.keyChanged(key);
  }
}
