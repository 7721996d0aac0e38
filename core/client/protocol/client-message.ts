import { toBytes, type Bytes } from '../../base/bytes.js';
import { CsError, CsErrorCode } from '../../base/errors.js';
import { REQUEST_HEADER, RESPONSE_HEADER, request, response } from './packet.js';

export { REQUEST_HEADER as REQUEST_HEADER_BYTES, RESPONSE_HEADER as RESPONSE_HEADER_BYTES } from './packet.js';

const nothing = new Uint8Array(0);

/** A request as a client sends it: its header, then `body`. */
export function requestMessage(id: number, body: Bytes = nothing): Uint8Array {
  const bytes = toBytes(body, 'the body of a request');
  return request(id, REQUEST_HEADER + bytes.length).put(REQUEST_HEADER, bytes).bytes;
}

/** A response or an event as an engine sends it: its header with a cs_error_t, then `body`. */
export function responseMessage(id: number, body: Bytes = nothing, error: number = CsErrorCode.OK): Uint8Array {
  const bytes = toBytes(body, 'the body of a response');
  return response(id, error, RESPONSE_HEADER + bytes.length).put(RESPONSE_HEADER, bytes).bytes;
}

/** The id of a request, response or event. */
export function messageId(message: Uint8Array): number {
  return new DataView(message.buffer, message.byteOffset, message.byteLength).getInt32(0, true);
}

/** The body of a response or event, in place. Throws a CsError, whose text begins with `what`, if the response has an error code. */
export function responseBody(message: Uint8Array, what: string): Uint8Array {
  if (message.length < RESPONSE_HEADER) {
    throw new CsError('ERR_MESSAGE_ERROR', `${what}: the response has only ${message.length} bytes; report this`);
  }
  const error = new DataView(message.buffer, message.byteOffset, message.byteLength).getInt32(16, true);
  if (error !== CsErrorCode.OK) throw new CsError(error, `${what}: ${ADVICE.get(error) ?? "see the daemon's log"}`);
  return message.subarray(RESPONSE_HEADER);
}

const ADVICE = new Map<number, string>([
  [CsErrorCode.ERR_TRY_AGAIN, 'the node is busy with a membership change or with other messages; try again'],
  [CsErrorCode.ERR_INVALID_PARAM, 'the service did not understand the request; client and daemon have to match'],
  [CsErrorCode.ERR_TOO_BIG, 'the request or its response is longer than the connection allows; ask for less'],
  [CsErrorCode.ERR_LIBRARY, "the service has failed; see the daemon's log"],
]);

/** The maximum size of a request, response or event: the size that Corosync's client libraries request. */
export const MAX_CLIENT_MESSAGE_BYTES = 1024 * 1024;
