import { BELOW_WRAP, nextNumber } from '../base/counters.js';
import { CsError, CsErrorCode } from '../base/errors.js';
import type { Client } from '../host/contract/client-handling.js';
import { MAX_CLIENT_MESSAGE_BYTES, RESPONSE_HEADER_BYTES, responseMessage } from '../client/protocol/client-message.js';
import { ControlRequest } from '../client/protocol/control.js';
import { LongResponse } from '../client/protocol/control.proto.js';

const PART_BYTES = 128 * 1024;
/** For each client, which may never fetch them. */
const MAX_KEPT = 16;

/** Sends the control service's responses, and keeps those that exceed one message until their clients have fetched them. */
export class LongResponses {
  private readonly kept = new WeakMap<Client, Map<number, Uint8Array>>();
  private last = BELOW_WRAP;

  send(client: Client, id: number, body: Uint8Array): void {
    const { length } = body;
    if (RESPONSE_HEADER_BYTES + length <= MAX_CLIENT_MESSAGE_BYTES) return client.respond([responseMessage(id, body)]);
    const bodies = this.kept.get(client) ?? new Map<number, Uint8Array>();
    const number = (this.last = nextNumber(this.last, bodies));
    this.kept.set(client, bodies.set(number, body));
    if (bodies.size > MAX_KEPT) bodies.delete(bodies.keys().next().value!);
    client.respond([responseMessage(id, LongResponse.encode({ number, length }), CsErrorCode.ERR_TOO_BIG)]);
  }

  sendPart(client: Client, { number }: LongResponse): void {
    const bodies = this.kept.get(client);
    const rest = bodies?.get(number);
    if (rest === undefined) throw new CsError('ERR_TOO_BIG', 'too many long responses at once; ask again');
    if (rest.length > PART_BYTES) bodies!.set(number, rest.subarray(PART_BYTES));
    else bodies!.delete(number);
    client.respond([responseMessage(ControlRequest.PART, rest.subarray(0, PART_BYTES))]);
  }
}
