import { withName } from '../../../base/node-list.js';
import { concat } from '../../../base/bytes.js';
import type { Steps } from '../../../base/turns.js';
import { turnsOf } from '../../../host/turns/scheduler.js';
import { ChangeBatch } from '../../../client/protocol/sessions.proto.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import type { OrderedContext } from '../../../replication/replicated-engine.js';
import type { PartHost } from '../../../replication/sessions/part.js';
import { SESSIONS } from '../../../replication/sessions/session-engine.js';
import { lastNumber } from '../../../replication/sessions/table.js';
import { Entry } from '../engine/map/entry.js';
import { hasFailed } from '../protocol/defined.js';
import { Effects, Invocation, type Piece, type Write } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { StagedWrites } from './staged-writes.js';
import type { DefinedState } from './state.js';
import { TIMER_PREFIX } from './timers.js';

/** The failures of timers get at most one line in the log in this time. */
const TIMER_LOG_MS = 500;

/** Applies committed pieces to the keys, the timers and the sessions. It needs none of the service's code. */
export class Applier {
  private staged: StagedWrites | undefined;
  private timerLoggedAt = -Infinity;

  constructor(
    private readonly part: PartHost<DefinedState>,
    private readonly host: DefinedEngine,
  ) {}

  /** Returns false if the piece is void. */
  apply(piece: Piece, ordering: OrderedContext): boolean {
    const { header } = this.host.current;
    let isApplied = piece.base === header.head;
    if (isApplied) {
      if (piece.first) this.dropPieces();
      header.pieces.push(piece.bytes);
      if (!piece.last && piece.bytes.length > 0 && this.host.isMigrating)
        this.staged ??= new StagedWrites(this.host.current);
      this.staged?.advance(header.pieces);
      if (piece.last) isApplied = this.applyWrites(piece, ordering);
    }
    if (isApplied) header.head = piece.id;
    return isApplied;
  }

  stateReplaced(): void {
    this.staged = undefined;
  }

  dropPieces(): void {
    this.host.current.header.pieces = [];
    this.staged = undefined;
  }

  /** Returns false if the session or the agreed version has changed since the handlers ran. */
  private applyWrites({ id, owner }: Piece, ordering: OrderedContext): boolean {
    const { staged } = this;
    const { current } = this.host;
    const { header, agreedVersion } = current;
    const { pieces } = header;
    const effects = Effects.view(staged?.rest ?? (pieces.length === 1 ? pieces[0]! : concat(pieces)));
    this.dropPieces();
    const { results, version, failure } = effects;
    if (version > agreedVersion || (failure && version === agreedVersion)) return false;
    if (effects.batch !== undefined) {
      const batch = ChangeBatch.view(effects.batch);
      const session = this.host.sessionOf(owner);
      if (session?.attachment !== batch.attachment) return false;
      if (Math.max(0, batch.first + batch.calls.length - 1 - lastNumber(session)) !== results.length) return false;
      this.host[SESSIONS].table.changes(batch, owner, ordering, results.values());
    }
    if (staged !== undefined) {
      current.takeKeysOf(staged.state);
      for (const { key } of staged.timers) current.due.delete(key);
      this.host.executor.reset();
      this.host.reads.reset();
    }
    for (const write of effects.writes) {
      const { key, value } = write;
      this.host.reads.writing(key);
      current.put(Entry.view(key, value));
      this.host.reads.written(write);
      if (key.startsWith(TIMER_PREFIX)) this.timerWritten(write);
    }
    this.host.executor.committed(id, effects.writes);
    this.part.nextRevision();
    header.time = effects.time;
    if (failure !== undefined) this.host.migrated(version, failure);
    if (staged !== undefined) turnsOf(this.host.context).inOrder(this.timersWritten(staged.timers));
    return true;
  }

  private *timersWritten(writes: readonly Write[]): Steps {
    for (const write of writes) yield this.timerWritten(write);
  }

  private timerWritten({ key, value }: Write): void {
    this.host.current.due.delete(key);
    this.host.executor.timerWritten(key);
    if (value.length === 0) return this.part.stopTimer(key);
    const timer = Invocation.view(value);
    this.part.startTimer(key, timer.delayMs);
    if (timer.attempts !== undefined && !this.host[DURABLE]!.replica.isReplaying) this.logFailure(timer);
  }

  private logFailure(timer: Invocation): void {
    const now = this.host.context.clock.now();
    if (now - this.timerLoggedAt < TIMER_LOG_MS) return;
    this.timerLoggedAt = now;
    const node = timer.history?.failedOn.at(-1);
    const next = hasFailed(timer)
      ? `is kept; see "chorale service failed ${this.host.name}"`
      : `runs again in ${timer.delayMs} ms`;
    this.host.context.log.log(
      'warning',
      `A timer of ${this.host.name}.${timer.name} has failed in attempt ${timer.attempts!}${node ? ` on node ${withName(node, this.host.context.log)}` : ''}, and ${next}: ${timer.error!}`,
    );
  }
}
