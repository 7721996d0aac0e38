import type { MessagePort } from 'node:worker_threads';
import type { AnswerMessage, QueryMessage, QueryName, Queries } from '../queries.js';

/** An event loop that does not answer within this time counts as stalled. */
const TIMEOUT_MS = 2000;
/** An operation may wait for the ring, for the disks, and for an earlier operation. */
const OPERATION_MS = 20_000;

export interface Daemon {
  /** Rejects with a message for the HTTP client. */
  ask<Name extends QueryName>(name: Name, query: Queries[Name]['query']): Promise<Queries[Name]['answer']>;
}

/** Sends queries to the daemon's main thread. */
export class DaemonPort implements Daemon {
  private readonly waiting = new Map<number, (answered: AnswerMessage) => void>();
  private lastId = 0;

  constructor(
    private readonly port: Pick<MessagePort, 'postMessage' | 'on'>,
    private readonly timeoutMs = TIMEOUT_MS,
    private readonly operationMs = OPERATION_MS,
  ) {
    port.on('message', (answered: AnswerMessage) => this.waiting.get(answered.id)?.(answered));
  }

  ask<Name extends QueryName>(name: Name, query: Queries[Name]['query']): Promise<Queries[Name]['answer']> {
    const id = ++this.lastId;
    const [limitMs, message] =
      name === 'operate'
        ? [this.operationMs, `the operation has not finished within ${this.operationMs} ms; it may still take effect`]
        : [this.timeoutMs, `the daemon's event loop has not responded for ${this.timeoutMs} ms`];
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.waiting.delete(id);
        reject(new Error(message));
      }, limitMs);
      this.waiting.set(id, (answered) => {
        this.waiting.delete(id);
        clearTimeout(timer);
        if ('failure' in answered) reject(new Error(answered.failure));
        else resolve(answered.answer as never);
      });
      this.port.postMessage({ id, name, query } satisfies QueryMessage);
    });
  }
}
