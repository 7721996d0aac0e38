import { CsErrorCode } from '../../core/base/errors.js';
import { EventReader, RequestWriter, type Codec, type Operation } from '../../core/client/protocol/operations.js';
import type { ServiceConnection } from '../../core/client/protocol/service-connection.js';

/** A message with the default of each field that is not given. */
export function filled<T>(codec: Codec<T>, fields: Partial<T>): T {
  return { ...codec.decode(new Uint8Array(0)), ...fields };
}

/** Calls a service's operations without its library, which would pace some of them. */
export class Caller {
  onNotice: ((id: number, body: Uint8Array) => void) | undefined;
  private readonly writer = new RequestWriter();
  private readonly waiting = new Map<number, (result: Uint8Array | Error) => void>();
  private last = 0;
  private sending: Promise<unknown> = Promise.resolve();

  constructor(private readonly connection: ServiceConnection) {
    const events = new EventReader();
    connection.onEvent((message) => {
      const event = events.read(message);
      if (event === undefined) return;
      if (event.kind === 'notice') return this.onNotice?.(event.id, event.body);
      const { call, error, body } = event;
      this.waiting.get(call)?.(error === CsErrorCode.OK ? body : new Error(Buffer.from(body).toString()));
      this.waiting.delete(call);
    });
    connection.onClose((reason = new Error('closed')) => this.waiting.forEach((settle) => settle(reason)));
  }

  call<Q, R>(operation: Operation<Q, R>, request: Partial<NoInfer<Q>> = {}): Promise<R> {
    return new Promise((resolve, reject) => {
      const call = ++this.last;
      this.waiting.set(call, (result) =>
        result instanceof Error ? reject(result) : resolve(operation.reply.decode(result)),
      );
      this.sending = this.sending
        .then(() => this.connection.writable())
        .then(() => this.connection.send(this.writer.encode(operation, call, filled(operation.request, request))))
        .catch(reject);
    });
  }

  close(): void {
    this.connection.close();
  }
}
