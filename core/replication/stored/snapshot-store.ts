import { concat } from '../../base/bytes.js';
import { messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { KeptState } from '../kept-state.js';
import { StoredHeader, StoredMark } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import { BLOCK_HEADER_BYTES, checkedBody, decodeHeader, encodeBlock } from '../storage/blocks.js';
import { NO_SNAPSHOT, snapshotName } from '../storage/format.js';
import { SnapshotCursor, writeSnapshot } from '../storage/snapshot-file.js';
import { runSteps, type Steps } from '../storage/steps.js';

export const FORMAT = 1;
export const UNFINISHED = 'the node could not finish it when the service stopped';
const FILE = 1;
const REMOVAL = { op: 'remove', name: snapshotName(FILE) } as const;
const NS_IN_MS = 1_000_000n;

export interface LoadedSnapshot<S> {
  readonly kept: KeptState<S>;
  /** On this node's monotonic clock. */
  readonly storedAt: number;
}

export type Outcome<T> = T | { readonly error: string };

/** A service's stored snapshot on this node. It exists exactly while the store has its mark: a file without one is garbage. */
export class SnapshotStore<S> {
  private readonly key: string;
  /** An empty value says that a stop has stored not even the mark. That takes no block of a full disk. */
  private readonly failureKey: string;
  private hasFailure = false;
  /** The procedures on the file, of which the first one runs. */
  private readonly queue: (() => void)[] = [];

  constructor(
    private readonly context: PluginContext,
    private readonly disk: ServiceDisk,
    private readonly engine: EnginePort<S>,
  ) {
    this.key = `node${context.nodeId}.snapshot`;
    this.failureKey = `node${context.nodeId}.unstored`;
  }

  /** The last `setMark` would survive a power loss. */
  get isMarkKept(): boolean {
    return (this.context.store.kept?.(this.key) ?? 'yes') === 'yes';
  }

  /** Throws if the mark is unreadable, or could not be written. */
  readMark(): StoredMark | undefined {
    this.hasFailure = this.context.store.load(this.failureKey)?.length === 0;
    if (this.hasFailure) throw new Error(UNFINISHED);
    const bytes = this.context.store.load(this.key);
    // A crash may have left the file of a removed snapshot behind.
    if (bytes?.length === 0) this.removeFile();
    if (bytes === undefined || bytes.length === 0) return undefined;
    const header = decodeHeader(bytes, 0, 0);
    const body = header && checkedBody(header, bytes.subarray(BLOCK_HEADER_BYTES));
    if (body === undefined) throw new Error(`the state file ${this.engine.name}.${this.key} is damaged`);
    return StoredMark.decode(body);
  }

  setMark(mark: StoredMark | undefined): void {
    this.context.store.save(this.key, concat(mark === undefined ? [] : encodeBlock(0, 0, [StoredMark.encode(mark)])));
  }

  /** The engine ends without its snapshot. */
  noteFailure(): void {
    if (this.isMarkKept) return;
    this.hasFailure = true;
    this.context.store.save(this.failureKey, new Uint8Array(0));
  }

  discard(): void {
    this.setMark(undefined);
    if (this.hasFailure) this.context.store.save(this.failureKey, Uint8Array.of(0));
    this.hasFailure = false;
    this.removeFile();
  }

  private removeFile(): void {
    function* steps(): Steps {
      yield REMOVAL;
    }
    this.run(steps(), () => undefined);
  }

  /** Describes a state as of now, and lists its deadlines. */
  headOf({ since, lastQuorate, sequence, divergence, deadlines }: KeptState<S>): Uint8Array[] {
    const records = [...deadlines()];
    const header = StoredHeader.encode({
      run: this.engine.run,
      storedAt: this.wallClock,
      deadlines: records.length,
      sequence,
      ...(since !== undefined && { since }),
      quorateSeq: lastQuorate?.seq ?? 0,
      quorateMembers: [...(lastQuorate?.members ?? [])],
      ...(divergence && { divergence }),
    });
    return [header].concat(records);
  }

  /** `isCancelled` is asked after each block. */
  write(
    records: Iterable<Uint8Array>,
    isCancelled: () => boolean,
    done: (result: Outcome<{ size: number }>) => void,
  ): void {
    function* steps(): Steps<Outcome<{ size: number }>> {
      yield REMOVAL;
      const result = yield* writeSnapshot(FILE, records, isCancelled);
      if ('error' in result) yield REMOVAL;
      return result;
    }
    this.run(steps(), done);
  }

  /** Loads a stage. `done` is not called after a cancellation. */
  read(mark: StoredMark, isCancelled: () => boolean, done: (result: Outcome<LoadedSnapshot<S>>) => void): void {
    this.run(this.load(mark, isCancelled), (result) => void (isCancelled() || done(result)));
  }

  private run<T>(steps: Steps<T>, done: (result: T) => void): void {
    const { disk, queue } = this;
    const finish = (result: T): void => {
      queue.shift();
      queue[0]?.();
      done(result);
    };
    // A list waits for the requests of the previous engine.
    queue.push(() => disk.submit({ op: 'list' }, () => runSteps(disk, steps, finish)));
    if (queue.length === 1) queue[0]!();
  }

  private get wallClock(): number {
    return Number(this.context.machine.epochNs() / NS_IN_MS);
  }

  private *load({ run, size, history }: StoredMark, isCancelled: () => boolean): Steps<Outcome<LoadedSnapshot<S>>> {
    const { engine } = this;
    const cursor = new SnapshotCursor({ ...NO_SNAPSHOT, file: FILE, size });
    const state = engine.stage();
    const deadlines: Uint8Array[] = [];
    let header: StoredHeader | undefined;
    while (!cursor.isAtEnd && !isCancelled()) {
      const block = yield* cursor.next();
      if ('error' in block) return block;
      try {
        for (const record of block.records) {
          if (header === undefined) header = StoredHeader.decode(record);
          else if (deadlines.length < header.deadlines) deadlines.push(record);
          else engine.load(state, record);
        }
      } catch (error) {
        rethrowViolation(error);
        return { error: `the service cannot load a record: ${messageOf(error)}` };
      }
    }
    if (header?.run !== run) return { error: `${REMOVAL.name} is from another stop` };
    const { since, quorateSeq: seq, quorateMembers: members, sequence, divergence } = header;
    const rank = { since, lastQuorate: seq === 0 ? undefined : { seq, members } };
    const contents = { state, snapshot: engine.snapshot, deadlines: () => deadlines };
    // A wall clock that was set back must not prolong the deadlines.
    const downtimeMs = Math.max(0, this.wallClock - header.storedAt);
    return {
      kept: { ...rank, ...contents, sequence, history, divergence },
      storedAt: this.context.clock.now() - downtimeMs,
    };
  }
}
