import { CsErrorCode } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import type { Client } from '../../host/contract/client-handling.js';
import type { RingId } from '../../base/ring.js';
import { Track, event } from '../../client/protocol/packet.js';
import type { Electorate } from './electorate.js';
import { NodeFlag, QDEVICE_NODE_ID } from './protocol.js';

const EventId = { QUORUM: 3, EXPECTED_VOTES: 4, NODE_LIST: 5 } as const;

export type Voters = Pick<Electorate, 'nodes' | 'us' | 'qdevice' | 'members'>;

interface Tracking {
  readonly client: Client;
  /** An opaque value of the client, returned in every event. */
  readonly context: bigint;
}

/** The clients that track votequorum, and their events. */
export class Trackers {
  /** Newest first. */
  private list: readonly Tracking[] = [];

  constructor(private readonly voters: () => Voters) {}

  private has(client: Client): boolean {
    return this.list.some((tracking) => tracking.client === client);
  }

  /** Handles a request to track, and returns a cs_error_t. `current` is missing while nothing has been counted. */
  start(client: Client, request: MessageView, current?: { ringId: RingId; quorate: boolean }): number {
    const tracking = { client, context: request.u64(16) };
    const flags = request.u32(24);
    if ((flags & (Track.CURRENT | Track.CHANGES)) !== 0 && current !== undefined) {
      this.sendNodeList(current.ringId, [tracking]);
      this.sendQuorum(current.quorate, [tracking]);
    }
    if (this.has(client)) return CsErrorCode.ERR_EXIST;
    if ((flags & (Track.CHANGES | Track.CHANGES_ONLY)) !== 0) this.list = [tracking, ...this.list];
    return CsErrorCode.OK;
  }

  /** Returns a cs_error_t. */
  remove(client: Client): number {
    if (!this.has(client)) return CsErrorCode.ERR_NOT_EXIST;
    this.list = this.list.filter((tracking) => tracking.client !== client);
    return CsErrorCode.OK;
  }

  /** Sends the quorum state, and the states of all nodes ever seen. */
  sendQuorum(quorate: boolean, to: readonly Tracking[] = this.list): void {
    const { nodes, us, qdevice } = this.voters();
    const shown = nodes.map(({ nodeId, state }) => [nodeId, state] as const);
    if ((us.flags & NodeFlag.QDEVICE_REGISTERED) !== 0) shown.push([QDEVICE_NODE_ID, qdevice.state]);
    for (const { client, context } of to) {
      const message = event(EventId.QUORUM, 48 + 8 * shown.length)
        .u32(24, Number(quorate))
        .u64(32, context)
        .u32(40, shown.length)
        .u32s(48, shown.flat());
      client.event([message.bytes]);
    }
  }

  sendNodeList(ringId: RingId, to: readonly Tracking[] = this.list): void {
    const { members } = this.voters();
    for (const { client, context } of to) {
      const message = event(EventId.NODE_LIST, 56 + 4 * members.length)
        .u64(24, context)
        .u32(32, ringId.representative)
        .u64(40, ringId.seq)
        .u32(48, members.length)
        .u32s(56, members);
      client.event([message.bytes]);
    }
  }

  sendExpectedVotes(): void {
    for (const { client, context } of this.list) {
      client.event([event(EventId.EXPECTED_VOTES, 40).u64(24, context).u32(32, this.voters().us.expectedVotes).bytes]);
    }
  }
}
