import { CsErrorCode } from '../../../base/errors.js';
import type { MessageView } from '../../../base/message-view.js';
import type { EventStream } from '../../../client/event-stream.js';
import { request, textAt } from '../../../client/protocol/packet.js';
import { ServiceClient, type CallOptions } from '../../../client/service-client.js';
import { addressText } from './address-text.js';
import { REASON_BYTES } from '../protocol.js';

/** The shutdown mode. */
export type ShutdownKind =
  /** Clients that track cfg are asked, and any of them can veto. */
  | 'request'
  /** Clients are asked, but cannot veto. */
  | 'regardless'
  /** No client is asked. */
  | 'immediate';

/** A shutdown of this node was requested. Answer promptly with `replyToShutdown`. */
export interface ShutdownQuestion {
  readonly kind: 'shutdown';
  readonly how: ShutdownKind;
}

/** The shutdown request timed out. */
export interface ShutdownTimeout {
  readonly kind: 'timeout';
  readonly how: ShutdownKind;
}

export type CfgEvent = ShutdownQuestion | ShutdownTimeout;

/** A link of this node. */
export interface LinkState {
  readonly link: number;
  readonly address: string;
  /** `OK` if the link works. */
  readonly status: string;
}

/** A link to a node, as this node sees it. */
export interface NodeLink {
  readonly enabled: boolean;
  readonly connected: boolean;
  readonly dynamicallyConnected: boolean;
  /** Maximum payload of a frame in bytes. */
  readonly mtu: number;
  readonly source: string;
  readonly destination: string;
}

/** A node, as this node sees it (corosync_cfg_node_status_v1). */
export interface NodeState {
  readonly nodeId: number;
  readonly reachable: boolean;
  readonly remote: boolean;
  readonly external: boolean;
  readonly onwire: { readonly min: number; readonly max: number; readonly version: number };
  /** Links 0 to 7. */
  readonly links: readonly NodeLink[];
}

const RequestId = {
  RING_STATUS: 0,
  KILL_NODE: 2,
  TRY_SHUTDOWN: 3,
  REPLY_TO_SHUTDOWN: 4,
  NODE_ADDRESSES: 5,
  LOCAL_GET: 6,
  RELOAD: 7,
  REOPEN_LOGS: 8,
  NODE_STATUS: 9,
  TRACK_START: 10,
  TRACK_STOP: 11,
} as const;
const SHUTDOWN_EVENT = 10;
const KINDS: readonly ShutdownKind[] = ['request', 'regardless', 'immediate'];
const STATUS_VERSION = 1;
const LINKS = 8;
const LINK_BYTES = 520;
const AF_INET = 2;

const encoder = new TextEncoder();

/** A client of the configuration service: nodes and links, shutdown, kill, reload. */
export class CfgClient extends ServiceClient<CfgEvent> {
  protected readonly hints = hints;

  /** The id of the node this client is connected to. */
  async localNode(): Promise<number> {
    return (await this.ask(request(RequestId.LOCAL_GET).bytes, 'read the node id')).u32(24);
  }

  /** The links of this node. */
  async ringStatus(options?: CallOptions): Promise<LinkState[]> {
    const answer = await this.ask(request(RequestId.RING_STATUS).bytes, 'report the link status', options);
    return Array.from({ length: answer.u32(24) }, (_, i) => {
      const name = textAt(answer, 32 + 128 * i, 128);
      const [link = '', address = ''] = name.split(/\s+/, 2);
      return { link: Number(link), address, status: textAt(answer, 2080 + 512 * i, 512) };
    });
  }

  /** The status of a node and of the links to it. An unknown node is reported as unreachable. */
  async nodeStatus(nodeId: number): Promise<NodeState> {
    const message = request(RequestId.NODE_STATUS, 32).u32(16, nodeId).u32(24, STATUS_VERSION);
    const answer = await this.ask(message.bytes, `report on node ${nodeId}`);
    return {
      nodeId: answer.u32(28),
      reachable: answer.u8(32) !== 0,
      remote: answer.u8(33) !== 0,
      external: answer.u8(34) !== 0,
      onwire: { min: answer.u8(35), max: answer.u8(36), version: answer.u8(37) },
      links: Array.from({ length: LINKS }, (_, i) => readLink(answer, 40 + LINK_BYTES * i)),
    };
  }

  /** The addresses of a node, by default the local one. Rejects with ERR_NOT_EXIST for an unknown node. */
  async nodeAddresses(nodeId = 0): Promise<string[]> {
    const answer = await this.ask(request(RequestId.NODE_ADDRESSES, 24).u32(16, nodeId).bytes, 'report the addresses');
    const length = answer.u32(24) === AF_INET ? 4 : 16;
    return Array.from({ length: answer.u32(28) }, (_, i) => addressText(answer.copy(32 + 16 * i, length)));
  }

  /**
   * Kills a member: it logs the reason and exits at once, without leaving gracefully. Resolves when the request has been sent. Rejects
   * with ERR_NOT_EXIST if the node is not a member.
   */
  async killNode(nodeId: number, reason: string, options?: CallOptions): Promise<void> {
    const text = encoder.encode(reason).subarray(0, REASON_BYTES - 1);
    const message = request(RequestId.KILL_NODE, 288).u32(16, nodeId).u16(24, text.length).put(26, text);
    await this.ask(message.bytes, `kill node ${nodeId}`, options);
  }

  /**
   * Shuts this node down. Resolves when all tracking clients have agreed, or no agreement was needed. Rejects with ERR_BUSY if a
   * client refused or none answered in time, and with ERR_EXIST while another shutdown request is pending.
   */
  async tryShutdown(how: ShutdownKind = 'request', options?: CallOptions): Promise<void> {
    await this.ask(request(RequestId.TRY_SHUTDOWN, 24).u32(16, KINDS.indexOf(how)).bytes, 'shut down', options);
  }

  /** Answers a `shutdown` event. Rejects with ERR_ACCESS if no shutdown request is pending. */
  async replyToShutdown(agree: boolean, options?: CallOptions): Promise<void> {
    await this.ask(request(RequestId.REPLY_TO_SHUTDOWN, 24).u32(16, Number(agree)).bytes, 'accept the reply', options);
  }

  /** `shutdown` and `timeout` events as a stream. Leaving the loop stops tracking, which counts as agreement. */
  track(options: CallOptions = {}): Promise<EventStream<CfgEvent>> {
    return this.trackedStream(
      () => this.trackStart(options),
      () => this.trackStop(),
      options.signal,
    );
  }

  /**
   * Subscribes to `shutdown` events, for `listen` and `events()`. The client must answer each one; closing or stopping tracking counts
   * as agreement.
   */
  async trackStart(options?: CallOptions): Promise<void> {
    await this.ask(request(RequestId.TRACK_START, 24).bytes, 'track', options);
  }

  /** Unsubscribes from `shutdown` events. */
  async trackStop(options?: CallOptions): Promise<void> {
    await this.ask(request(RequestId.TRACK_STOP).bytes, 'stop tracking', options);
  }

  /**
   * Makes every node reload its configuration file. Resolves when the local node has done so. If the file has errors, rejects with
   * ERR_INVALID_PARAM and changes nothing.
   */
  async reload(options?: CallOptions): Promise<void> {
    await this.ask(request(RequestId.RELOAD).bytes, 'reload the configuration', options);
  }

  /** Makes this node reopen its log files, after log rotation. */
  async reopenLogs(): Promise<void> {
    await this.ask(request(RequestId.REOPEN_LOGS).bytes, 'reopen the log files');
  }

  protected read(message: MessageView): CfgEvent | undefined {
    if (message.i32(0) !== SHUTDOWN_EVENT) return undefined;
    const how = KINDS[message.u32(24)] ?? 'request';
    return { kind: message.i32(16) === CsErrorCode.ERR_TIMEOUT ? 'timeout' : 'shutdown', how };
  }
}

function readLink(answer: MessageView, at: number): NodeLink {
  return {
    enabled: answer.u8(at) !== 0,
    connected: answer.u8(at + 1) !== 0,
    dynamicallyConnected: answer.u8(at + 2) !== 0,
    mtu: answer.u32(at + 4),
    source: textAt(answer, at + 8, 256),
    destination: textAt(answer, at + 264, 256),
  };
}

const hints = new Map<number, string>([
  [CsErrorCode.ERR_NOT_EXIST, ': the node is unknown or not a member; see the nodelist.'],
  [CsErrorCode.ERR_BUSY, ': a client refused, or did not answer in time.'],
  [CsErrorCode.ERR_EXIST, ': another shutdown request is pending.'],
  [CsErrorCode.ERR_ACCESS, ': no shutdown request is pending.'],
  [CsErrorCode.ERR_INVALID_PARAM, ": the file has errors, or would stop work or discard data; see the daemon's log."],
]);
