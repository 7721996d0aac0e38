import { CsError } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { Client } from '../../host/service-engine.js';
import { FRAGMENT_BYTES } from '../../protocol/sessions.js';
import type { Call } from '../../protocol/sessions.proto.js';
import type { OwnerId } from '../owner.js';
import { ClientEnd } from './client-end.js';
import type { Session } from './part.js';
import type { Parts } from './parts.js';

/** The most that one client's requests, or its output, may take of the node's memory. The client library stays below it. */
const MAX_CLIENT_BYTES = 64 * 1024 * 1024;
/** The estimated memory of a waiting call without its body. */
const CALL_BYTES = 128;

/** The connections of this node's clients. */
export class ClientEnds {
  readonly byOwner = new Map<OwnerId, ClientEnd>();
  /** Reads and queries wait, because the state has diverged. */
  isPaused = false;
  private readonly unflushed = new Set<ClientEnd>();
  /** The nesting of `batched`. */
  private depth = 0;

  constructor(
    private readonly parts: Parts,
    private readonly log: Logger,
    readonly sessionOf: (owner: OwnerId) => Session | undefined,
  ) {}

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
    for (const end of this.unflushed) {
      this.unflushed.delete(end);
      this.flush(end);
    }
  }

  /** Counts the bytes of requests that begin to wait in this node, or with a negative number those that have left it. */
  charge(end: ClientEnd, bytes: number): void {
    end.queuedBytes += bytes;
    if (end.queuedBytes > MAX_CLIENT_BYTES) this.drop(end, 'it sent too many requests at once');
  }

  enqueue(end: ClientEnd, kind: 'read' | 'query', calls: readonly Call[]): void {
    for (const call of calls) {
      end.waiting[kind].push(call);
      this.charge(end, CALL_BYTES + call.body.length);
    }
    this.answer(end);
  }

  /** Answers waiting calls while the client keeps up with its output, so that many large replies do not pile up. */
  answer(end: ClientEnd): void {
    const { query, read } = end.waiting;
    while (!this.isPaused && end.isOpen && end.backlog < FRAGMENT_BYTES) {
      const kind = query.length > 0 ? 'query' : 'read';
      const call = query.shift() ?? read.shift();
      if (call === undefined) return;
      this.charge(end, -CALL_BYTES - call.body.length);
      this.parts.answer(kind, end, call);
      if (end.backlog >= FRAGMENT_BYTES) end.flush();
    }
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
