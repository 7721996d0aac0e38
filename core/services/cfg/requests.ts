import { CsErrorCode } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import { requestHandlers, type Refusals } from '../handlers.js';
import type { Outbox } from '../../host/contract/outbox.js';
import { response, textAt } from '../../client/protocol/packet.js';
import type { CfgDependencies } from './engine.js';
import { killNodeBody, REASON_BYTES, reloadBody, RingFn } from './protocol.js';
import type { ShutdownVote } from './shutdown-vote.js';

const { OK, ERR_ACCESS, ERR_NOT_EXIST, ERR_NOT_SUPPORTED } = CsErrorCode;

export const ResponseId = {
  RING_STATUS: 0,
  RING_RE_ENABLE: 1,
  TRACK_START: 2,
  TRACK_STOP: 3,
  KILL_NODE: 8,
  TRY_SHUTDOWN: 9,
  SHUTDOWN_EVENT: 10,
  NODE_ADDRESSES: 11,
  LOCAL_GET: 12,
  REPLY_TO_SHUTDOWN: 13,
  RELOAD: 14,
  REOPEN_LOGS: 15,
  NODE_STATUS: 16,
} as const;

/** Requests that wait for room on the ring: all but those that only read. */
export const FLOW_CONTROLLED: ReadonlySet<number> = new Set([0, 1, 2, 3, 4, 7, 10, 11]);

/** The queries about nodes and links. Tracking is not among them, because a tracker can veto a shutdown. */
export const GRANTED = [0, 5, 6, 9];
export const ADMINISTRATIVE = { 2: 'kill a node', 3: 'shut down', 7: 'reload', 8: 'reopen the log files' };

const RING_STATUS = 10272;
const RING_STATUS_NAMES = 32;
const RING_STATUS_NAME_ROOM = 128;
const RING_STATUS_TEXTS = 2080;
const RING_STATUS_TEXT_ROOM = 512;
const ADDRESS_BYTES = 16;
const NODE_STATUS = 24 + 4176;
const NODE_LINKS = 40;
const NODE_LINK_BYTES = 520;
const LINK_ADDRESS_ROOM = 256;
const AF_INET = 2;
const AF_INET6 = 10;
const DEFAULT_SHUTDOWN_TIMEOUT_MS = 5000;

export class CfgRequests {
  readonly handlers: readonly RequestHandler[];
  /** The clients that wait until their reload message has been delivered and the reload is done, by connection id. */
  readonly reloading = new Map<number, Client>();

  constructor(
    private readonly dependencies: CfgDependencies,
    private readonly outbox: Outbox,
    refusals: Refusals,
    vote: ShutdownVote,
  ) {
    const { actions, ring, map } = dependencies;
    const timeoutMs = (): number => map.u32('cfg.shutdown_timeout') ?? DEFAULT_SHUTDOWN_TIMEOUT_MS;
    this.handlers = requestHandlers(refusals, [
      [16, ResponseId.RING_STATUS, () => this.ringStatus()],
      [16, ResponseId.RING_RE_ENABLE, () => ERR_NOT_SUPPORTED],
      [288, ResponseId.KILL_NODE, (_client, request) => this.killNode(request)],
      [24, ResponseId.TRY_SHUTDOWN, (client, request) => vote.request(client, request.u32(16), timeoutMs())],
      [24, ResponseId.REPLY_TO_SHUTDOWN, (client, request) => vote.reply(client, request.u32(16) !== 0)],
      [24, ResponseId.NODE_ADDRESSES, (_client, request) => this.addresses(request.u32(16))],
      [16, ResponseId.LOCAL_GET, () => response(ResponseId.LOCAL_GET, OK, 32).u32(24, ring.nodeId).bytes],
      [16, ResponseId.RELOAD, (client) => this.reload(client)],
      [16, ResponseId.REOPEN_LOGS, () => actions.reopenLogs()],
      [32, ResponseId.NODE_STATUS, (_client, request) => this.nodeStatus(request)],
      [24, ResponseId.TRACK_START, (client) => vote.track(client)],
      [16, ResponseId.TRACK_STOP, (client) => vote.untrack(client)],
    ]);
  }

  private ringStatus(): Uint8Array {
    const { ownLinks } = this.dependencies.network;
    const answer = response(ResponseId.RING_STATUS, OK, RING_STATUS).u32(24, ownLinks.length);
    ownLinks.forEach(({ name, status }, place) => {
      answer
        .text(RING_STATUS_NAMES + place * RING_STATUS_NAME_ROOM, name, RING_STATUS_NAME_ROOM - 1)
        .text(RING_STATUS_TEXTS + place * RING_STATUS_TEXT_ROOM, status, RING_STATUS_TEXT_ROOM - 1);
    });
    return answer.bytes;
  }

  private killNode(request: MessageView): number {
    if (this.dependencies.network.isRemote === true) return ERR_ACCESS;
    const nodeId = request.u32(16);
    const reason = textAt(request, 26, Math.min(request.u16(24), REASON_BYTES));
    if (this.dependencies.map.string(`runtime.members.${nodeId}.status`) !== 'joined') return ERR_NOT_EXIST;
    this.outbox.send(RingFn.KILL_NODE, killNodeBody(nodeId, reason));
    return OK;
  }

  private addresses(asked: number): Uint8Array {
    const { network, ring } = this.dependencies;
    const addresses = network.addressesOf(asked === 0 ? ring.nodeId : asked);
    if (!addresses || addresses.length === 0) return response(ResponseId.NODE_ADDRESSES, ERR_NOT_EXIST, 32).bytes;
    const answer = response(ResponseId.NODE_ADDRESSES, OK, 32 + ADDRESS_BYTES * addresses.length)
      .u32(24, addresses[0]!.length === 4 ? AF_INET : AF_INET6)
      .u32(28, addresses.length);
    addresses.forEach((address, index) => answer.put(32 + ADDRESS_BYTES * index, address));
    return answer.bytes;
  }

  private reload(client: Client): void {
    this.reloading.set(client.id, client);
    this.outbox.send(RingFn.RELOAD, reloadBody(this.dependencies.ring.nodeId, client.id));
  }

  /** Version 1 of a node's status. */
  private nodeStatus(request: MessageView): Uint8Array {
    const { network } = this.dependencies;
    const nodeId = request.u32(16);
    if (request.u32(24) !== 1) return response(ResponseId.NODE_STATUS, ERR_NOT_SUPPORTED, 32).bytes;
    const node = network.linksOf(nodeId);
    if (node === undefined && network.unknownNode !== OK) {
      return response(ResponseId.NODE_STATUS, network.unknownNode, 32).bytes;
    }
    const answer = response(ResponseId.NODE_STATUS, OK, NODE_STATUS).u32(24, 1).u32(28, nodeId);
    answer.u8(32, Number(node?.reachable === true));
    for (const { link, enabled, connected, mtu, source, destination } of node?.links ?? []) {
      const at = NODE_LINKS + link * NODE_LINK_BYTES;
      answer
        .u8(at, Number(enabled))
        .u8(at + 1, Number(connected))
        .u32(at + 4, mtu)
        .text(at + 8, source, LINK_ADDRESS_ROOM - 1)
        .text(at + 8 + LINK_ADDRESS_ROOM, destination, LINK_ADDRESS_ROOM - 1);
    }
    return answer.bytes;
  }
}
