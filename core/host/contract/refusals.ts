import { CsError, CsErrorCode } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import { EventWriter, REQUEST_HEAD_BYTES, callOf } from '../../client/protocol/operations.js';
import type { Client } from './client-handling.js';
import type { ServiceEngine } from './service-engine.js';

const encoder = new TextEncoder();

/** Refuses a request without a handler in the way that the engine's clients wait for: by a completion event, or by a thrown response. */
export function refuseUnknownRequest(engine: ServiceEngine, id: number, client: Client, request: MessageView): void {
  if (!servesOnlyOperations(engine) || request.length < REQUEST_HEAD_BYTES)
    throw new CsError('ERR_INVALID_PARAM', `service ${engine.name} has no request ${id}; use its own client library`);
  const cause = `service ${engine.name} on this node has no operation ${id}: upgrade it to the version of this client`;
  refuseOperation(client, request, 'ERR_NOT_SUPPORTED', cause);
}

/** The caller of an operation waits for a completion event, and not for a response. */
export function refuseOperation(
  client: Client,
  request: MessageView,
  error: keyof typeof CsErrorCode,
  cause: string,
): void {
  client.event(new EventWriter().completion(callOf(request), [encoder.encode(cause)], CsErrorCode[error]));
}

function servesOnlyOperations({ takesBatches, requests = [], unanswered }: ServiceEngine): boolean {
  return takesBatches === true && requests.every((handler, id) => handler === undefined || unanswered?.has(id));
}
