import { DURABLE } from '../../../replication/durable/mode.js';
import { LATER } from '../../../replication/replicated-engine.js';
import type { ClientEnd } from '../../../replication/sessions/client-end.js';
import type { OpenCall, PartHost } from '../../../replication/sessions/part.js';
import { SESSIONS } from '../../../replication/sessions/session-engine.js';
import { DefinedOperations } from '../protocol/defined.js';
import { Invocation, type WatchProgress, type Write } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { Reader } from './reader.js';
import type { Runner } from './runner.js';
import { KEY_COST } from './transaction.js';
import { UndoLog } from './undo-log.js';
import { Watches } from './watches.js';

/**
 * Answers the reads of this node's clients. They have a thread of their own, so that reads and changes do not wait for each other. The
 * reads of watches have another, so that a slow watch delays no call.
 */
export class Reads {
  private readonly watches: Watches;
  private readonly undo: UndoLog;
  private readonly readers: readonly [ofCalls: Reader, ofWatches: Reader];

  constructor(
    part: PartHost<unknown>,
    private readonly host: DefinedEngine,
  ) {
    this.watches = new Watches(part.clock);
    this.undo = new UndoLog(part.clock);
    const create = (): Reader => new Reader(host, part.clock, this.watches, this.undo);
    this.readers = [create(), create()];
    part.serveRead(DefinedOperations.read, (invocation, call) => this.add(invocation, call, false));
    part.serveQuery(DefinedOperations.wait, (invocation, call) => this.add(invocation, call, true));
    part.serveQuery(DefinedOperations.progress, (_request, call) => this.reportProgress(call));
  }

  get runners(): Runner[] {
    return this.readers.map(({ runner }) => runner);
  }

  writing(key: string): void {
    this.undo.writing(this.applied, key, this.host.current.keys);
  }

  written(write: Write): void {
    for (const { runner } of this.readers) runner.written(write);
    this.watches.written(write.key, this.applied);
  }

  /** Looks for work in a later turn, after a change of the state or of the members. */
  wake(): void {
    for (const reader of this.readers) reader.wake();
  }

  memberLeft(): void {
    for (const reader of this.readers) reader.memberLeft();
  }

  /** A snapshot or a migration has replaced the keys. */
  reset(): void {
    for (const { runner } of this.readers) runner.dropCopy();
    this.undo.reset(this.applied);
    this.watches.wakeAll();
  }

  codeChanged(): void {
    for (const reader of this.readers) reader.codeChanged();
    this.watches.wakeAll();
  }

  private get applied(): number {
    return this.host[DURABLE]!.replica.applied;
  }

  private add(invocation: Invocation, call: OpenCall<object>, isWatch: boolean): typeof LATER {
    const end = call.connection as ClientEnd;
    const request = Invocation.encode(invocation);
    const { watchers } = this.undo;
    if (isWatch ? !watchers.has(end) : invocation.startsWatch) this.undo.watch(end, this.applied);
    let position = isWatch ? invocation.position : undefined;
    if (position !== undefined && invocation.startsWatch) position = Math.max(position, watchers.get(end)!);
    const { name, after, startsWatch } = invocation;
    const read = { operation: 0, request, name, isWatch, position, after, call, isOver: false, followers: [] };
    call.onCancel = () => (read.isOver = true);
    this.readers[isWatch || startsWatch !== undefined ? 1 : 0].add(read);
    return LATER;
  }

  /** A wait that has left its queue is either answered or known to `watches`, which answers it at the next write of its keys. */
  private reportProgress(call: OpenCall<WatchProgress>): typeof LATER {
    const end = call.connection as ClientEnd;
    const { ends } = this.host[SESSIONS];
    const index = this.applied;
    const reply = (): void => {
      ends.charge(end, -KEY_COST);
      this.watches.wakeRemote(end);
      call.reply({ index });
    };
    ends.charge(end, KEY_COST);
    this.readers[1].afterReads(end, reply);
    return LATER;
  }
}
