import { CsError } from '../../../base/errors.js';
import { serviceDenial } from '../../../base/grant.js';
import type { MessageView } from '../../../base/message-view.js';
import type { Client } from '../../../host/contract/client-handling.js';
import { requestBody } from '../../../client/protocol/operations.js';
import { Notices, Requests } from '../../../client/protocol/sessions.js';
import { AttachRequest, CallBatch, ChangeBatch, Count } from '../../../client/protocol/sessions.proto.js';
import { accessDenied } from '../../../replication/sessions/call-rights.js';
import { ClientEnd } from '../../../replication/sessions/client-end.js';
import type { Result } from '../../../replication/sessions/messages.proto.js';

/** More than the answers to the calls that the client library keeps in flight. */
const MAX_BACKLOG_BYTES = 8 * 1024 * 1024;

/**
 * Stands in for a defined service that is not granted, and answers each call with ACCESS_DENIED. A satellite learns the name only
 * after it has accepted the connection, and libqb cannot tell a client why its connection ends.
 */
export class DeniedService {
  private readonly end: ClientEnd;
  private readonly denial: Result;

  constructor(service: string, client: Client) {
    this.end = new ClientEnd('', client, { wrote: () => undefined, sessionOf: () => undefined });
    this.denial = accessDenied(serviceDenial(service).slice(0, 300));
  }

  request(id: number, request: MessageView): void {
    const { end, denial } = this;
    if (end.backlog > MAX_BACKLOG_BYTES)
      return end.client.end?.(new CsError('ERR_LIBRARY', 'it does not read its events'));
    const body = requestBody(request);
    switch (id) {
      case Requests.hello.id:
        end.notify(Notices.state, {
          available: true,
          reason: '',
          resend: false,
          nodeId: 0,
          satellite: 0,
          unsupported: false,
        });
        break;
      case Requests.attach.id: {
        // A change that was sent before a reload has ended the grant may have taken effect.
        const { attachment, sent } = AttachRequest.decode(body);
        end.notify(Notices.attached, { attachment, incarnation: attachment, forgotten: sent });
        break;
      }
      case Requests.changes.id: {
        const { first, calls } = ChangeBatch.view(body);
        calls.forEach((_call, at) => end.changeResult(first + at, denial));
        break;
      }
      case Requests.read.id:
      case Requests.query.id:
        for (const { number } of CallBatch.view(body).calls) end.callResult(number, denial);
        break;
      case Requests.received.id:
        end.acknowledged(Count.decode(body).value);
    }
    end.flush();
  }
}
