import { CsError } from '../../base/errors.js';
import { Fifo } from '../../base/fifo.js';
import type { Logger } from '../../base/logger.js';
import type { Steps, TurnTask, Turns } from '../../base/turns.js';
import type { ReadRoom } from '../../host/causal/missing-entries.js';
import type { Client } from '../../host/contract/client-handling.js';
import { FRAGMENT_BYTES } from '../../client/protocol/sessions.js';
import type { Call } from '../../client/protocol/sessions.proto.js';
import type { OwnerId } from '../owner.js';
import { ClientEnd } from './client-end.js';
import type { Session } from './part.js';
import type { Parts } from './parts.js';

/** The most that one client's requests, or its output, may take of the node's memory. The client library stays below it. */
const MAX_CLIENT_BYTES = 64 * 1024 * 1024;
/** The estimated memory of a waiting call without its body. */
export const CALL_BYTES = 128;

/** A queue that has each end at most once. It is no `Set`, for the reason in `IndexedSet`. */
class EndQueue {
  private readonly ends = new Fifo<ClientEnd>();

  constructor(private readonly flag: 'isUnflushed' | 'isReady') {}

  get size(): number {
    return this.ends.length;
  }

  add(end: ClientEnd): void {
    if (!end[this.flag]) this.ends.push(end);
    end[this.flag] = true;
  }

  take(): ClientEnd {
    const end = this.ends.shift()!;
    end[this.flag] = false;
    return end;
  }
}

/** The connections of this node's clients. */
export class ClientEnds {
  readonly byOwner = new Map<OwnerId, ClientEnd>();
  /** Reads and queries wait, because the state has diverged. */
  isPaused = false;
  private readonly unflushed = new EndQueue('isUnflushed');
  /** The nesting of `batched`. */
  private depth = 0;
  /** The ends with waiting calls, which take turns. */
  private readonly ready = new EndQueue('isReady');
  private readonly answering: TurnTask;
  private awaitedRoom: ReadRoom | undefined;

  constructor(
    private readonly parts: Parts,
    private readonly log: Logger,
    readonly sessionOf: (owner: OwnerId) => Session | undefined,
    private readonly turns: Turns,
    private readonly readRoom?: () => ReadRoom | undefined,
  ) {
    this.answering = turns.task(() => {
      this.batched(() => this.answerInRotation());
      return this.ready.size > 0;
    });
  }

  of(owner: OwnerId, client: Client): ClientEnd {
    let end = this.byOwner.get(owner);
    if (end === undefined) this.byOwner.set(owner, (end = new ClientEnd(owner, client, this)));
    return end;
  }

  /** The end has output. */
  wrote(end: ClientEnd): void {
    if (this.depth > 0) this.unflushed.add(end);
    else this.flush(end);
  }

  /** Sends each client's output as one event when the outermost `work` has ended. */
  batched(work: () => void): void {
    this.depth++;
    try {
      work();
    } finally {
      this.depth--;
    }
    if (this.depth > 0) return;
    while (this.unflushed.size > 0) this.flush(this.unflushed.take());
  }

  /** The same steps, with one event for each client and turn. */
  *batchedSteps(steps: Steps): Steps {
    for (let hasEnded = false; ; yield) {
      this.batched(() => (hasEnded = this.turns.advance(steps)));
      if (hasEnded) return;
    }
  }

  /** Counts the bytes of requests that begin to wait in this node, or with a negative number those that have left it. */
  charge(end: ClientEnd, bytes: number): void {
    end.queuedBytes += bytes;
    if (end.queuedBytes > MAX_CLIENT_BYTES) this.drop(end, 'it sent too many requests at once');
  }

  enqueue(end: ClientEnd, kind: 'read' | 'query', calls: readonly Call[]): void {
    for (const call of calls) {
      const urgent = this.parts.urgent.get(call.operation);
      if (urgent !== undefined && !(this.isPaused && urgent.usesState)) {
        if (urgent.renewsLease === true) end.renewalCall = call.number;
        this.parts.answer(kind, end, call);
        continue;
      }
      const room = kind === 'query' ? this.readRoom?.() : undefined;
      if (room === undefined) end.waiting[kind].push(call);
      else this.defer(end, call, room);
      this.charge(end, CALL_BYTES + call.body.length);
    }
    this.answer(end);
  }

  /** Answers waiting calls while the client keeps up with its output, so that many large replies do not pile up. */
  answer(end: ClientEnd): void {
    if (!this.canAnswer(end)) return;
    this.ready.add(end);
    this.answering.run();
  }

  private canAnswer(end: ClientEnd): boolean {
    const hasCalls = end.unfinished !== undefined || end.waiting.read.length > 0 || end.waiting.query.length > 0;
    return hasCalls && !this.isPaused && end.isOpen && end.backlog < FRAGMENT_BYTES;
  }

  /** A query reads this node's copy without a barrier, so it waits for the entries that were missing when it arrived. */
  private defer(end: ClientEnd, call: Call, room: ReadRoom): void {
    this.dropDeferred(end, call.number);
    end.deferred.set(call.number, { call, room });
    if (room !== this.awaitedRoom) room.whenApplied(() => this.resumeQueries(room));
    this.awaitedRoom = room;
  }

  private dropDeferred(end: ClientEnd, number: number): void {
    const deferred = end.deferred.get(number);
    if (end.deferred.delete(number)) this.charge(end, -CALL_BYTES - deferred!.call.body.length);
  }

  private resumeQueries(opened: ReadRoom): void {
    for (const end of this.byOwner.values()) {
      for (const { call, room } of end.deferred.values()) {
        if (room !== opened) break;
        end.deferred.delete(call.number);
        end.waiting.query.push(call);
        this.ready.add(end);
      }
    }
    this.answering.schedule();
  }

  private answerInRotation(): void {
    const { ready } = this;
    while (ready.size > 0) {
      const end = ready.take();
      let isOver = false;
      while (!isOver && this.canAnswer(end)) {
        this.answerNext(end);
        if (end.backlog >= FRAGMENT_BYTES) end.flush();
        isOver = this.turns.shouldYield();
        if (ready.size > 0) break;
      }
      if (this.canAnswer(end)) ready.add(end);
      if (isOver) return;
    }
  }

  private answerNext(end: ClientEnd): void {
    if (end.unfinished !== undefined) {
      if (end.unfinished.next().done === true) end.unfinished = undefined;
      return;
    }
    const kind = end.waiting.query.length > 0 ? 'query' : 'read';
    const call = end.waiting[kind].shift()!;
    this.charge(end, -CALL_BYTES - call.body.length);
    this.parts.answer(kind, end, call);
    if (end.cancelled.size > 0 && end.cancelled.delete(call)) end.cancel(call.number);
  }

  /** The caller has given up a call, which may not have had its turn yet. */
  cancel(end: ClientEnd, number: number): void {
    end.cancel(number);
    this.dropDeferred(end, number);
    for (const call of [...end.waiting.query, ...end.waiting.read]) if (call.number === number) end.cancelled.add(call);
  }

  private flush(end: ClientEnd): void {
    end.flush();
    if (end.backlog > MAX_CLIENT_BYTES) this.drop(end, 'it does not read its events');
  }

  private drop(end: ClientEnd, why: string): void {
    if (!end.isOpen) return;
    this.log.log('warning', `The client with pid ${end.pid} is disconnected, because ${why}`);
    end.client.end?.(new CsError('ERR_LIBRARY', `the daemon closed the connection, because ${why}`));
  }
}
