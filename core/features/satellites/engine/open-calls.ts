import { setU32, u32At } from '../../../base/bytes.js';
import type { Client } from '../../../host/contract/client-handling.js';
import { SaErrorCode } from '../../../client/protocol/ais/error.js';
import { CAN_BATCH_AT } from '../../../client/protocol/batches.js';
import { REQUEST_HEADER_BYTES } from '../../../client/protocol/client-message.js';
import { EventWriter, REQUEST_HEAD_BYTES, decodeEvent } from '../../../client/protocol/operations.js';

const UNKNOWN = new TextEncoder().encode(
  "the satellite's parent was lost during the call; the operation may still take effect",
);

/** The unanswered calls of a connection that may move to another parent. */
export class OpenCalls {
  private readonly calls = new Set<number>();
  private isInLongReply = false;
  private hasSentUnanswered = false;

  constructor(readonly service: string) {}

  /** Nobody waits for a request with the call number 0, so only the end of the connection can report its loss. */
  get canFail(): boolean {
    return !this.isInLongReply && !this.hasSentUnanswered;
  }

  /** Also withdraws the client's offer of batches, because the next parent would not know of it. */
  sending(request: Uint8Array): void {
    if (request.length < REQUEST_HEAD_BYTES) return;
    setU32(request, CAN_BATCH_AT, 0);
    const call = u32At(request, REQUEST_HEADER_BYTES);
    if (call === 0) this.hasSentUnanswered = true;
    else this.calls.add(call);
  }

  received(bytes: Uint8Array): void {
    const event = decodeEvent(bytes);
    this.isInLongReply = event.kind === 'notice';
    if (event.kind === 'completion') this.calls.delete(event.call);
  }

  /** They are not sent again, because an engine without sessions cannot recognize a repetition. */
  fail(client: Client): void {
    const events = new EventWriter();
    for (const call of this.calls) client.event(events.completion(call, [UNKNOWN], SaErrorCode.ERR_TIMEOUT));
  }
}
