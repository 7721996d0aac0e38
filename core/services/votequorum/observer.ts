import { CsErrorCode } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { MessageView } from '../../base/message-view.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import type { Client, RequestHandler, ServiceEngine } from '../../host/service-engine.js';
import { REQUEST_HEADER, response, Track } from '../../protocol/packet.js';
import { InfoFlag, NodeState, QDEVICE_NODE_ID } from '../../protocol/votequorum.js';
import { Refusals, requestHandlers } from '../handlers.js';
import type { NodeRecord } from './electorate.js';
import { ResponseId, infoMessage } from './requests.js';
import { Trackers } from './trackers.js';

/** The vote count of a remote ring. */
export interface RemoteCount {
  readonly ringId: RingId;
  readonly members: readonly number[];
  readonly quorate: boolean;
  readonly expected: number;
  readonly total: number;
  readonly needed: number;
  readonly flags: number;
  /** Votes of a node of the ring. */
  votesOf(nodeId: number): number;
}

const NOBODY: NodeRecord = { nodeId: QDEVICE_NODE_ID, votes: 0, expectedVotes: 0, flags: 0, state: NodeState.NEW };

/** Votequorum (service 5) on a node without a vote: it reports the ring's count to clients, read-only. */
export class VotequorumObserver implements ServiceEngine {
  readonly name = 'votequorum';
  readonly id = 5;
  readonly priority = 2;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[] = [];
  readonly requests: readonly RequestHandler[];
  private readonly trackers: Trackers;
  private readonly us: NodeRecord;
  private nodes: NodeRecord[] = [];
  private count: RemoteCount | undefined;

  constructor(nodeId: number, logger: Logger) {
    this.us = { nodeId, votes: 0, expectedVotes: 0, flags: 0, state: NodeState.MEMBER };
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- its getters have to see the present count
    const observer = this;
    this.trackers = new Trackers({
      us: this.us,
      qdevice: NOBODY,
      get nodes() {
        return observer.nodes;
      },
      get members() {
        return observer.count?.members ?? [];
      },
    });
    const status =
      (handle: (client: Client, request: MessageView) => number): RequestHandler =>
      (client, request) =>
        client.respond([response(ResponseId.STATUS, handle(client, request)).bytes]);
    // Only ring nodes may change votes or the quorum device.
    const refused = [REQUEST_HEADER, ResponseId.STATUS, status(() => CsErrorCode.ERR_ACCESS)] as const;
    this.requests = requestHandlers(new Refusals(logger), [
      [24, ResponseId.GET_INFO, (client, request) => this.getInfo(client, request.u32(16))],
      refused,
      refused,
      [32, ResponseId.STATUS, status((client, request) => this.trackStart(client, request.u64(16), request.u32(24)))],
      [16, ResponseId.STATUS, status((client) => this.trackStop(client))],
      refused,
      refused,
      refused,
      refused,
      refused,
    ]);
  }

  clientDisconnected(client: Client): void {
    this.trackers.remove(client);
  }

  counted(count: RemoteCount): void {
    const before = this.count;
    this.count = count;
    this.us.expectedVotes = count.expected;
    const present = new Set(count.members);
    const known = new Set([...this.nodes.map(({ nodeId }) => nodeId), ...present]);
    this.nodes = [...known]
      .sort((a, b) => a - b)
      .map((nodeId) => ({
        nodeId,
        votes: count.votesOf(nodeId),
        expectedVotes: count.expected,
        flags: 0,
        state: present.has(nodeId) ? NodeState.MEMBER : NodeState.DEAD,
      }));
    if (before?.members.join() !== count.members.join()) this.trackers.sendNodeList(count.ringId);
    this.trackers.sendQuorum(count.quorate);
    if (before !== undefined && before.expected !== count.expected) this.trackers.sendExpectedVotes();
  }

  dump(): unknown {
    return { ...this.count, nodes: this.nodes };
  }

  private getInfo(client: Client, asked: number): void {
    const { count, us } = this;
    const isOwn = asked === QDEVICE_NODE_ID || asked === us.nodeId;
    const node = isOwn ? us : this.nodes.find(({ nodeId }) => nodeId === asked);
    if (count === undefined || node === undefined) {
      client.respond([response(ResponseId.GET_INFO, CsErrorCode.ERR_NOT_EXIST, 320).bytes]);
      return;
    }
    const { expected: highest, total, needed, quorate } = count;
    const flags = quorate ? count.flags | InfoFlag.QUORATE : count.flags & ~InfoFlag.QUORATE;
    client.respond([infoMessage(node, { highest, total, needed, flags, deviceVotes: 0, deviceName: '' })]);
  }

  private trackStart(client: Client, context: bigint, flags: number): number {
    if ((flags & (Track.CURRENT | Track.CHANGES)) !== 0 && this.count !== undefined) {
      this.trackers.sendNodeList(this.count.ringId, [{ client, context }]);
      this.trackers.sendQuorum(this.count.quorate, [{ client, context }]);
    }
    if (this.trackers.has(client)) return CsErrorCode.ERR_EXIST;
    if ((flags & (Track.CHANGES | Track.CHANGES_ONLY)) !== 0) this.trackers.add(client, context);
    return CsErrorCode.OK;
  }

  private trackStop(client: Client): number {
    return this.trackers.remove(client) ? CsErrorCode.OK : CsErrorCode.ERR_NOT_EXIST;
  }
}
