import { CsErrorCode } from '../base/errors.js';
import { isPowerOfTwo } from '../base/log-limits.js';
import type { Logger } from '../base/logger.js';
import { MalformedMessage, type MessageView } from '../base/message-view.js';
import { withName } from '../base/node-list.js';
import type { Client, RequestHandler } from '../host/contract/client-handling.js';
import type { MessageReceiver } from '../base/ring.js';
import { response } from '../client/protocol/packet.js';

/**
 * Counts the messages and requests that an engine rejected. It logs only the first, second, fourth and so on, so that a flood cannot
 * fill the log.
 */
export class Refusals {
  count = 0;

  constructor(readonly logger: Logger) {}

  note(what: string): void {
    if (isPowerOfTwo(++this.count)) this.logger.log('warning', `${what} (ignored; ${this.count} such so far)`);
  }
}

/** A ring message handler and the minimum message length, including the 16-byte header. */
export type RingHandler = readonly [minimum: number, handle: MessageReceiver];

/** Wraps handlers with a length check. Malformed messages are counted and dropped. */
export function ringHandlers(refusals: Refusals, handlers: readonly RingHandler[]): MessageReceiver[] {
  return handlers.map(([minimum, handle], fn) => (message, sender) => {
    if (message.length < minimum) {
      refusals.note(
        `message ${fn} from node ${withName(sender, refusals.logger)} has ${message.length} bytes, the minimum is ${minimum}`,
      );
      return;
    }
    try {
      handle(message, sender);
    } catch (thrown) {
      if (!(thrown instanceof MalformedMessage)) throw thrown;
      refusals.note(`message ${fn} from node ${withName(sender, refusals.logger)} is malformed: ${thrown.message}`);
    }
  });
}

/** The whole response, or a cs_error_t for one without a body. Nothing, if the handler responds by itself or not at all. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- `undefined` would reject the handlers that return nothing
type Respond = (client: Client, request: MessageView) => Uint8Array | number | void;

/**
 * A client request handler, with the minimum request length including the header, and the response id (undefined without a response).
 * A handler must read the whole request before it changes anything or responds.
 */
export type ClientHandler = readonly [minimum: number, responseId: number | undefined, handle: Respond];

/** Wraps handlers so that a malformed request is counted and gets ERR_INVALID_PARAM. */
export function requestHandlers(refusals: Refusals, handlers: readonly ClientHandler[]): RequestHandler[] {
  return handlers.map(([minimum, responseId, handle], id) => {
    const refuse = (client: Client, why: string): void => {
      refusals.note(`request ${id} of process ${client.pid} ${why}`);
      if (responseId !== undefined) client.respond([response(responseId, CsErrorCode.ERR_INVALID_PARAM).bytes]);
    };
    return (client, message) => {
      if (message.length < minimum) {
        refuse(client, `has ${message.length} bytes, the minimum is ${minimum}`);
        return;
      }
      try {
        const result = handle(client, message);
        if (result === undefined) return;
        client.respond([typeof result === 'number' ? response(responseId!, result).bytes : result]);
      } catch (thrown) {
        if (!(thrown instanceof MalformedMessage)) throw thrown;
        refuse(client, `is malformed: ${thrown.message}`);
      }
    };
  });
}
