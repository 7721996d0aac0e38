import { MessageView } from '../../../base/message-view.js';
import { request, response, textAt } from '../packet.js';
import { PATH_BYTES } from './layout.js';

/** The two messages of a connection's set-up. */

export const CONNECTION_REQUEST_BYTES = 24;
export const CONNECTION_RESPONSE_BYTES = 12328;
/** The id of both. */
const AUTHENTICATE = -1;
const nameAt = (index: number): number => 40 + index * PATH_BYTES;

export const ConnectionType = { SOCKET: 0, SHM: 1 } as const;

/** The server's response: `error` 0 and the other fields, or only a negative errno. */
export interface ConnectionResponse {
  readonly error: number;
  readonly type: number;
  /** Bytes, for requests, responses and events. */
  readonly maxMessage: number;
  /** SHM: the base names of the three rings. SOCKET: the path of the control file, the base name of the sockets, and an empty string. */
  readonly request: string;
  readonly response: string;
  readonly event: string;
}

export function writeConnectionRequest(maxMessage: number): Uint8Array {
  return request(AUTHENTICATE, CONNECTION_REQUEST_BYTES).u32(16, maxMessage).bytes;
}

/** The requested maximum message size in bytes; undefined if this is not a connection request. */
export function readConnectionRequest(bytes: Uint8Array): number | undefined {
  const message = MessageView.over(bytes);
  return bytes.length === CONNECTION_REQUEST_BYTES && message.i32(0) === AUTHENTICATE ? message.u32(16) : undefined;
}

export function writeConnectionResponse(offer: ConnectionResponse): Uint8Array {
  const message = response(AUTHENTICATE, offer.error, CONNECTION_RESPONSE_BYTES);
  if (offer.error !== 0) return message.bytes;
  [offer.request, offer.response, offer.event].forEach((name, i) => message.text(nameAt(i), name, PATH_BYTES));
  return message.u32(24, offer.type).u32(28, offer.maxMessage).bytes;
}

/** Undefined if this is not a connection response. */
export function readConnectionResponse(bytes: Uint8Array): ConnectionResponse | undefined {
  const message = MessageView.over(bytes);
  if (bytes.length !== CONNECTION_RESPONSE_BYTES || message.i32(0) !== AUTHENTICATE) return undefined;
  return {
    error: message.i32(16),
    type: message.i32(24),
    maxMessage: message.u32(28),
    request: textAt(message, nameAt(0), PATH_BYTES),
    response: textAt(message, nameAt(1), PATH_BYTES),
    event: textAt(message, nameAt(2), PATH_BYTES),
  };
}
