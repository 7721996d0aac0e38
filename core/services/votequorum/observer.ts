import { CsErrorCode } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import { REQUEST_HEADER } from '../../client/protocol/packet.js';
import { InfoFlag, NodeState, QDEVICE_NODE_ID } from './protocol.js';
import { Refusals, requestHandlers } from '../handlers.js';
import type { NodeRecord } from './electorate.js';
import { GRANTED, NO_INFO, ResponseId, infoMessage } from './requests.js';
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
  readonly grantedRequests = GRANTED;
  private readonly trackers: Trackers;
  private readonly us: NodeRecord;
  private nodes: NodeRecord[] = [];
  private count: RemoteCount | undefined;

  constructor(nodeId: number, logger: Logger) {
    this.us = { nodeId, votes: 0, expectedVotes: 0, flags: 0, state: NodeState.MEMBER };
    this.trackers = new Trackers(() => ({
      us: this.us,
      qdevice: NOBODY,
      nodes: this.nodes,
      members: this.count?.members ?? [],
    }));
    // Only ring nodes may change votes or the quorum device.
    const refused = [REQUEST_HEADER, ResponseId.STATUS, () => CsErrorCode.ERR_ACCESS] as const;
    this.requests = requestHandlers(new Refusals(logger), [
      [24, ResponseId.GET_INFO, (_client, request) => this.getInfo(request.u32(16))],
      refused,
      refused,
      [32, ResponseId.STATUS, (client, request) => this.trackers.start(client, request, this.count)],
      [16, ResponseId.STATUS, (client) => this.trackers.remove(client)],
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

  private getInfo(asked: number): Uint8Array {
    const { count, us } = this;
    const isOwn = asked === QDEVICE_NODE_ID || asked === us.nodeId;
    const node = isOwn ? us : this.nodes.find(({ nodeId }) => nodeId === asked);
    if (count === undefined || node === undefined) return NO_INFO;
    const { expected: highest, total, needed, quorate } = count;
    const flags = quorate ? count.flags | InfoFlag.QUORATE : count.flags & ~InfoFlag.QUORATE;
    return infoMessage(node, { highest, total, needed, flags, deviceVotes: 0, deviceName: '' });
  }
}
