import { CsErrorCode } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import { requestHandlers, type Refusals } from '../handlers.js';
import type { Outbox } from '../../host/contract/outbox.js';
import { response, textAt } from '../../client/protocol/packet.js';
import type { NodeRecord } from './electorate.js';
import type { VotequorumEngine } from './engine.js';
import {
  InfoFlag,
  NodeFlag,
  QDEVICE_NAME_BYTES,
  QDEVICE_NODE_ID,
  QdeviceOperation,
  qdeviceReconfigureBody,
  qdeviceRegBody,
  Reconfigure,
  reconfigureBody,
  RingFn,
} from './protocol.js';

const { OK, ERR_TRY_AGAIN, ERR_INVALID_PARAM, ERR_ACCESS, ERR_NOT_EXIST, ERR_EXIST } = CsErrorCode;

export const ResponseId = { STATUS: 0, GET_INFO: 1 } as const;

/** The requests that read and track the votes. */
export const GRANTED = [0, 3, 4];
/** A quorum device polls all the time, so that request is not among them. */
export const ADMINISTRATIVE = {
  1: 'set the expected votes',
  2: 'set the votes of a node',
  5: 'register a quorum device',
  6: 'unregister the quorum device',
  7: 'rename the quorum device',
  9: 'set master_wins',
};

/** The bits as corosync-quorumtool names them, in its order. */
const FLAG_NAMES = [
  [InfoFlag.TWO_NODE, '2Node'],
  [InfoFlag.QUORATE, 'Quorate'],
  [InfoFlag.WAIT_FOR_ALL, 'WaitForAll'],
  [InfoFlag.LAST_MAN_STANDING, 'LastManStanding'],
  [InfoFlag.AUTO_TIE_BREAKER, 'AutoTieBreaker'],
  [InfoFlag.ALLOW_DOWNSCALE, 'AllowDownscale'],
  [InfoFlag.QDEVICE_REGISTERED, 'Qdevice'],
] as const;

export function flagNames(flags: number): string[] {
  return FLAG_NAMES.filter(([flag]) => (flags & flag) !== 0).map(([, name]) => name);
}

/** The highest expected votes, the total votes, and InfoFlag bits. */
export interface VoteCount {
  readonly highest: number;
  readonly total: number;
  readonly flags: number;
}

export const NO_INFO = response(ResponseId.GET_INFO, ERR_NOT_EXIST, 320).bytes;

/** The GET_INFO response. */
export function infoMessage(
  { nodeId, state, votes, expectedVotes }: Omit<NodeRecord, 'flags'>,
  count: VoteCount & { readonly needed: number; readonly deviceVotes: number; readonly deviceName: string },
): Uint8Array {
  const { highest, total, needed, flags, deviceVotes, deviceName } = count;
  return response(ResponseId.GET_INFO, OK, 320)
    .u32s(24, [nodeId, state, votes, expectedVotes])
    .u32s(40, [highest, total, needed, flags, deviceVotes])
    .text(60, deviceName, QDEVICE_NAME_BYTES - 1).bytes;
}

export class VotequorumRequests {
  readonly handlers: readonly RequestHandler[];

  constructor(
    private readonly engine: VotequorumEngine,
    private readonly outbox: Outbox,
    refusals: Refusals,
  ) {
    const { STATUS, GET_INFO } = ResponseId;
    const nameIn = (request: MessageView, at = 16): string => textAt(request, at, QDEVICE_NAME_BYTES);
    this.handlers = requestHandlers(refusals, [
      [24, GET_INFO, (_client, request) => this.getInfo(request.u32(16))],
      [24, STATUS, (_client, request) => this.setExpected(request.u32(16))],
      [24, STATUS, (_client, request) => this.setVotes(request.u32(20), request.u32(16))],
      [32, STATUS, (client, request) => engine.trackers.start(client, request, engine)],
      [16, STATUS, (client) => engine.trackers.remove(client)],
      [272, STATUS, (client, request) => this.register(client, nameIn(request))],
      [272, STATUS, (_client, request) => this.unregister(nameIn(request))],
      [528, STATUS, (_client, request) => this.rename(nameIn(request), nameIn(request, 271))],
      [296, STATUS, (_client, request) => this.poll(nameIn(request), request)],
      [280, STATUS, (_client, request) => this.masterWins(nameIn(request), request.u32(272) !== 0)],
    ]);
  }

  private getInfo(asked: number): Uint8Array {
    const { electorate, qdevice } = this.engine;
    const node = electorate.find(asked === QDEVICE_NODE_ID ? electorate.us.nodeId : asked);
    if (node === undefined) return NO_INFO;
    const device = { deviceVotes: electorate.qdevice.votes, deviceName: qdevice.name };
    return infoMessage(node, { ...this.countOf(node), needed: electorate.quorum, ...device });
  }

  /** The total votes and flags, with the quorum device state of `node`. */
  countOf(node: NodeRecord): VoteCount {
    const { electorate, options } = this.engine;
    const present = electorate.present;
    const castsVote = (node.flags & NodeFlag.QDEVICE_CAST_VOTE) !== 0;
    const total = present.reduce((sum, { votes }) => sum + votes, castsVote ? electorate.qdevice.votes : 0);
    const highest = present.reduce((max, { expectedVotes }) => Math.max(max, expectedVotes), 0);
    const flags =
      (options.twoNode ? InfoFlag.TWO_NODE : 0) |
      (this.engine.quorate ? InfoFlag.QUORATE : 0) |
      (options.waitForAll ? InfoFlag.WAIT_FOR_ALL : 0) |
      (this.engine.lastManStanding ? InfoFlag.LAST_MAN_STANDING : 0) |
      (options.tieBreaker.kind !== 'none' ? InfoFlag.AUTO_TIE_BREAKER : 0) |
      (options.allowDownscale ? InfoFlag.ALLOW_DOWNSCALE : 0) |
      ((node.flags & NodeFlag.QDEVICE_REGISTERED) !== 0 ? InfoFlag.QDEVICE_REGISTERED : 0) |
      ((node.flags & NodeFlag.QDEVICE_ALIVE) !== 0 ? InfoFlag.QDEVICE_ALIVE : 0) |
      (castsVote ? InfoFlag.QDEVICE_CAST_VOTE : 0) |
      ((node.flags & NodeFlag.QDEVICE_MASTER_WINS) !== 0 ? InfoFlag.QDEVICE_MASTER_WINS : 0);
    return { highest, total, flags };
  }

  private setExpected(expected: number): number {
    const { electorate, quorate, us } = this.engine;
    const { quorum, total } = electorate.calculate(true, expected, false);
    if (expected < total || (quorate && quorum > total)) return ERR_INVALID_PARAM;
    electorate.expect(expected);
    this.outbox.send(RingFn.RECONFIGURE, reconfigureBody(Reconfigure.EXPECTED_VOTES, us.nodeId, expected));
    return OK;
  }

  private setVotes(nodeId: number, votes: number): number {
    const { electorate } = this.engine;
    const node = electorate.find(nodeId);
    if (!node) return CsErrorCode.ERR_NAME_NOT_FOUND;
    const before = node.votes;
    node.votes = votes;
    const { quorum, total } = electorate.calculate(true, 0);
    if (quorum < Math.floor(total / 2) || quorum > total) {
      node.votes = before;
      return ERR_INVALID_PARAM;
    }
    this.outbox.send(RingFn.RECONFIGURE, reconfigureBody(Reconfigure.NODE_VOTES, nodeId, votes));
    return OK;
  }

  private register(client: Client, name: string): number | undefined {
    const { qdevice } = this.engine;
    if (!qdevice.canOperate) return ERR_ACCESS;
    // A restarted device has a new connection to its server.
    if (qdevice.name === name) qdevice.interruptVote();
    if (qdevice.name === name || !qdevice.registered) this.engine.polls.started(this.engine.deviceSettings);
    if (qdevice.registered) return qdevice.name === name ? OK : ERR_EXIST;
    if (qdevice.registering) return ERR_TRY_AGAIN;
    qdevice.registering = client;
    this.outbox.send(RingFn.QDEVICE_REG, qdeviceRegBody(QdeviceOperation.REGISTER, name));
    return undefined;
  }

  private unregister(name: string): number {
    const { qdevice } = this.engine;
    if (!qdevice.registered) return ERR_NOT_EXIST;
    if (qdevice.name !== name) return ERR_INVALID_PARAM;
    qdevice.unregister();
    this.outbox.send(RingFn.QDEVICE_REG, qdeviceRegBody(QdeviceOperation.UNREGISTER, name));
    return OK;
  }

  private rename(oldName: string, newName: string): number {
    const { qdevice } = this.engine;
    if (!qdevice.registered) return ERR_NOT_EXIST;
    if (qdevice.name !== oldName) return ERR_INVALID_PARAM;
    this.outbox.send(RingFn.QDEVICE_RECONFIGURE, qdeviceReconfigureBody(oldName, newName));
    return OK;
  }

  private poll(name: string, request: MessageView): number {
    const { qdevice, ringId } = this.engine;
    if (!qdevice.canOperate) return ERR_ACCESS;
    if (!qdevice.registered) return ERR_NOT_EXIST;
    const castsVote = request.u32(272) !== 0;
    if (!castsVote) qdevice.interruptVote();
    const sameRing = request.u32(280) === ringId.representative && request.u64(288) === BigInt(ringId.seq);
    if (qdevice.name === name) this.engine.polls.polled(castsVote, sameRing);
    if (!sameRing) return CsErrorCode.ERR_MESSAGE_ERROR;
    if (qdevice.name !== name) return ERR_INVALID_PARAM;
    qdevice.polled(castsVote);
    return OK;
  }

  private masterWins(name: string, allow: boolean): number {
    const { qdevice } = this.engine;
    if (!qdevice.canOperate) return ERR_ACCESS;
    if (!qdevice.registered) return ERR_NOT_EXIST;
    if (qdevice.name !== name) return ERR_INVALID_PARAM;
    this.engine.setMasterWins(allow);
    return OK;
  }
}
