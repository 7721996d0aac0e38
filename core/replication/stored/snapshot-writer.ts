import type { Timer } from '../../base/clock.js';
import type { Steps } from '../../base/turns.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { copyOf, type KeptState } from '../kept-state.js';
import type { StoredMark } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import { encoded, type SnapshotRecord } from '../snapshot-blocks.js';
import { FORMAT, type SnapshotStore } from './snapshot-store.js';

/** A stop cannot be refused, so it gives up a disk that has made no progress for this long. */
export const DISK_WAIT_MS = 10_000;
const RETRY_MS = 1000;
const POLL_MS = 2;

export interface WriteOrder<S> {
  keptState(): KeptState<S>;
  /** A join or a comparison has a stable snapshot, which another one would end. */
  isBeingRead(): boolean;
  /** See `StoredMark.ringSeq`. */
  ringSeq(): number;
  /** A failed attempt is repeated. */
  readonly isPatient: boolean;
  done(failure?: string): void;
}

/** Stores one snapshot. Its mark is unfinished until the whole file is on disk, so the next start knows of any failure. */
export class SnapshotWriter<S> {
  mark: StoredMark;
  /** The most blocks that an attempt has written. */
  private blocks = 0;
  private error = `the disk has not answered for ${DISK_WAIT_MS / 1000} s`;
  private hasEnded = false;
  private readonly limit: Timer;
  private readonly retry: Timer;
  private readonly poll: Timer;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: EnginePort<S>,
    private readonly store: SnapshotStore<S>,
    private readonly order: WriteOrder<S>,
  ) {
    this.mark = this.markOf(order.keptState());
    this.limit = context.clock.timer(() => this.end(this.error));
    this.retry = context.clock.timer(() => this.attempt());
    this.poll = context.clock.timer(() => (store.isMarkKept ? this.end() : this.poll.start(POLL_MS)));
  }

  start(): void {
    this.store.setMark(this.mark);
    this.attempt();
  }

  /** `done` is not called. */
  cancel(): void {
    this.hasEnded = true;
    for (const timer of [this.limit, this.retry, this.poll]) timer.stop();
  }

  private markOf({ history }: KeptState<S>): StoredMark {
    // The engine goes on counting in the entries of its version vector.
    const copy = structuredClone(history!);
    return { format: FORMAT, run: this.engine.run, size: 0, ringSeq: this.order.ringSeq(), history: copy };
  }

  private attempt(): void {
    turnsOf(this.context).inOrder(this.copyAndWrite());
  }

  /** Expiries and the ends of clients may still change the state while the file is written. */
  private *copyAndWrite(): Steps {
    const { engine, order } = this;
    const kept = order.keptState();
    this.mark = this.markOf(kept);
    const head = this.store.headOf(kept);
    // The state of a previous engine can be read only by that engine's code.
    const state = kept.state === engine.state() ? kept.state : yield* copyOf(kept, engine);
    const stable = order.isBeingRead() ? undefined : engine.stableSnapshotInSteps(state, 0);
    const records = yield* stable ?? copies(engine.snapshot(state));
    if (this.hasEnded) return;
    if (!this.limit.running) this.limit.start(DISK_WAIT_MS);
    let blocks = 0;
    const isCancelled = (): boolean => {
      if (++blocks > this.blocks && !this.hasEnded) this.limit.start(DISK_WAIT_MS);
      this.blocks = Math.max(this.blocks, blocks);
      return this.hasEnded;
    };
    this.store.write(joined(head, encoded(records)), isCancelled, (result) => {
      if (this.hasEnded) return;
      if ('error' in result) {
        this.error = result.error;
        return order.isPatient ? this.retry.start(RETRY_MS) : this.end(result.error);
      }
      this.error = 'the state directory cannot be written';
      this.store.setMark((this.mark = { ...this.mark, size: result.size }));
      this.poll.start(0);
    });
  }

  private end(failure?: string): void {
    this.cancel();
    this.order.done(failure);
  }
}

/** A record may be a view of memory that the service changes later. */
function* copies<S>(records: Iterable<SnapshotRecord<S>>): Steps<Uint8Array[]> {
  const all = [];
  for (const record of encoded(records)) {
    all.push(new Uint8Array(record));
    yield;
  }
  return all;
}

function* joined<T>(...lists: Iterable<T>[]): Iterable<T> {
  for (const list of lists) yield* list;
}
