import { SaErrorCode, type Operation, type ServiceConnection } from 'chorale/sdk';
import { decodeEvent, RequestWriter } from '../../../core/client/protocol/operations.js';
import type { CkptCluster } from './cluster.js';

/** A client that keeps to no library: the engine is asked directly. */
export class Rogue {
  private call = 0;
  private readonly waiting = new Map<number, (error: number, body: Uint8Array) => void>();

  constructor(
    private readonly all: CkptCluster,
    private readonly connection: ServiceConnection,
  ) {
    connection.onEvent((message) => {
      const event = decodeEvent(message);
      if (event.kind === 'completion') this.waiting.get(event.call)?.(event.error, event.body);
    });
  }

  /** The error that the engine answers with, and the reply. */
  async ask<Q, R>(operation: Operation<Q, R>, request: Q): Promise<{ error: number; reply: R | undefined }> {
    const call = ++this.call;
    const answer = new Promise<{ error: number; reply: R | undefined }>((resolve) => {
      this.waiting.set(call, (error, body) =>
        resolve({ error, reply: error === SaErrorCode.OK ? operation.reply.decode(body) : undefined }),
      );
    });
    this.connection.send(new RequestWriter().encode(operation, call, request));
    return this.all.settled(answer);
  }

  async error<Q>(operation: Operation<Q, unknown>, request: Q): Promise<number> {
    return (await this.ask(operation, request)).error;
  }
}
