import { CsErrorCode } from '../../../base/errors.js';
import type { Client, RequestHandler } from '../../../host/contract/client-handling.js';
import { responseMessage } from '../../../client/protocol/client-message.js';
import { bodyOf } from '../../../client/protocol/packet.js';
import { SatelliteEvent, SatelliteRequest } from '../protocol/satellites.js';
import {
  FollowRequest,
  ListReply,
  ListRequest,
  MoveOrder,
  MoveReply,
  SatelliteChange,
  type SatelliteRecord,
} from '../protocol/satellites.proto.js';

/** Satellites per reply. */
const PAGE = 1000;

export const GRANTED_REQUESTS = [SatelliteRequest.LIST, SatelliteRequest.FOLLOW];

/** Reads a page of the list, possibly asynchronously. `error` is a cs_error_t. */
export type ReadPage = (after: number, done: (error: number, reply: Uint8Array) => void) => void;

/** Client requests about satellites, served on ring nodes and on satellites. */
export class SatelliteRequests {
  readonly handlers: readonly (RequestHandler | undefined)[];
  private readonly followers = new Set<Client>();

  /**
   * @param followed called when the first follower arrives and when the last one leaves
   * @param move moves satellites and returns their number and a cs_error_t; only ring nodes provide it
   */
  constructor(
    read: ReadPage,
    private readonly followed: (isFollowed: boolean) => void = () => undefined,
    move?: (order: MoveOrder) => { readonly error: number; readonly asked: number },
  ) {
    const list: RequestHandler = (client, request) => {
      read(ListRequest.decode(bodyOf(request)).after, (error, reply) =>
        client.respond([responseMessage(SatelliteRequest.LIST, reply, error)]),
      );
    };
    const follow: RequestHandler = (client, request) => {
      if (!FollowRequest.decode(bodyOf(request)).changes) this.remove(client);
      else if (this.followers.add(client).size === 1) followed(true);
      client.respond([responseMessage(SatelliteRequest.FOLLOW)]);
    };
    const moveSome: RequestHandler = (client, request) => {
      const order = MoveOrder.decode(bodyOf(request));
      const { error, asked } = move?.(order) ?? { error: CsErrorCode.ERR_ACCESS, asked: 0 };
      client.respond([responseMessage(SatelliteRequest.MOVE, MoveReply.encode({ asked }), error)]);
    };
    this.handlers = [list, follow, undefined, moveSome];
  }

  tell(satellite: SatelliteRecord, gone: boolean): void {
    if (this.followers.size === 0) return;
    const message = responseMessage(SatelliteEvent.CHANGE, SatelliteChange.encode({ satellite, gone }), CsErrorCode.OK);
    for (const client of this.followers) client.event([message]);
  }

  remove(client: Client): void {
    if (this.followers.delete(client) && this.followers.size === 0) this.followed(false);
  }
}

/** One page of the satellites whose node id is above `after`. */
export function pageOf(satellites: Iterable<SatelliteRecord>, after: number): Uint8Array {
  const rest = [...satellites].filter(({ nodeId }) => nodeId > after).sort((a, b) => a.nodeId - b.nodeId);
  return ListReply.encode({ satellites: rest.slice(0, PAGE), more: rest.length > PAGE });
}
