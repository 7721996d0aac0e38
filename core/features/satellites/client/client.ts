import { CsErrorCode } from '../../../base/errors.js';
import type { MessageView } from '../../../base/message-view.js';
import { requestMessage } from '../../../client/protocol/client-message.js';
import { RESPONSE_HEADER } from '../../../client/protocol/packet.js';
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
import type { EventStream } from '../../../client/event-stream.js';
import { ServiceClient, type CallOptions } from '../../../client/service-client.js';

/**
 * - `attached`: connected to its parent;
 * - `orphaned`: temporarily without a parent, and the cluster waits for it;
 * - `gone`: timed out or left gracefully. Its programs have already lost quorum.
 */
export type SatelliteState = 'attached' | 'orphaned' | 'gone';

/** A node outside the ring. */
export interface SatelliteInfo {
  readonly nodeId: number;
  readonly name: string;
  readonly address: string;
  /** The ring node that it is, or was last, connected to. */
  readonly parent: number;
  readonly state: SatelliteState;
  /** The time of the last state change, by the parent's clock. */
  readonly since: Date;
}

/** Selects the satellites to move. Without any field, satellites are rebalanced evenly across the ring nodes. */
export interface MoveSatellites {
  /** Node ids. Default: all. */
  readonly satellites?: readonly number[];
  /** Move only the satellites of this ring node. */
  readonly from?: number;
  /** The destination ring node. Default: the one with the fewest satellites. */
  readonly to?: number;
}

/** A client of the satellite table, available on satellites and on ring nodes that accept them. */
export class SatellitesClient extends ServiceClient<SatelliteInfo> {
  protected readonly hints = new Map<number, string>([
    [CsErrorCode.ERR_NOT_EXIST, ': a satellite is unknown, or a node is not a member that accepts satellites.'],
    [CsErrorCode.ERR_ACCESS, ": only a ring node can move satellites, and only for its daemon's administrators."],
  ]);

  /** All satellites, by node id. */
  async list(options?: CallOptions): Promise<SatelliteInfo[]> {
    const all: SatelliteInfo[] = [];
    for (let more = true; more;) {
      const after = all.at(-1)?.nodeId ?? 0;
      const request = requestMessage(SatelliteRequest.LIST, ListRequest.encode({ after }));
      const reply = ListReply.decode(bodyOf(await this.ask(request, 'list satellites', options)));
      all.push(...reply.satellites.map((record) => infoOf(record, false)));
      more = reply.more && reply.satellites.length > 0;
    }
    return all;
  }

  /**
   * Moves satellites to other ring nodes without disrupting their programs. Resolves with the number asked to move; they reconnect
   * shortly after. Rejects with ERR_NOT_EXIST for an unknown satellite or node, ERR_ACCESS on a satellite.
   */
  async move({ satellites = [], from = 0, to = 0 }: MoveSatellites = {}, options?: CallOptions): Promise<number> {
    const request = requestMessage(SatelliteRequest.MOVE, MoveOrder.encode({ satellites: [...satellites], from, to }));
    return MoveReply.decode(bodyOf(await this.ask(request, 'move satellites', options))).asked;
  }

  /** Streams future changes of satellites. Leaving the loop stops tracking. */
  follow({ signal }: CallOptions = {}): Promise<EventStream<SatelliteInfo>> {
    const ask = async (changes: boolean): Promise<void> => {
      await this.ask(requestMessage(SatelliteRequest.FOLLOW, FollowRequest.encode({ changes })), 'track changes');
    };
    return this.trackedStream(
      () => ask(true),
      () => ask(false),
      signal,
    );
  }

  protected read(message: MessageView): SatelliteInfo | undefined {
    if (message.i32(0) !== SatelliteEvent.CHANGE) return undefined;
    const { satellite, gone } = SatelliteChange.decode(bodyOf(message));
    return satellite && infoOf(satellite, gone);
  }
}

function infoOf({ nodeId, name, address, parent, attached, sinceMs }: SatelliteRecord, gone: boolean): SatelliteInfo {
  const state = gone ? 'gone' : attached ? 'attached' : 'orphaned';
  return { nodeId, name, address, parent, state, since: new Date(sinceMs) };
}

function bodyOf(message: MessageView): Uint8Array {
  return message.subarray(RESPONSE_HEADER, message.length - RESPONSE_HEADER);
}
