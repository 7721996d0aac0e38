import {
  connect,
  messageId,
  requestMessage,
  responseBody,
  toBytes,
  type Bytes,
  type ConnectOptions,
  type ServiceConnection,
} from 'chorale/sdk/library';
import { Fields, numbers } from './libcman/fields.js';
import { packet, PacketReader, type Packet } from './libcman/packet.js';
import { Command, DEVICE_ID, Errno, Reason, REPLY, ShutdownFlag } from './libcman/protocol.js';
import {
  NODE_BYTES,
  decodeAddresses,
  decodeCluster,
  decodeExtra,
  decodeNode,
  encodeVersion,
  type ClusterRecord,
  type ExtraRecord,
  type NodeRecord,
} from './libcman/records.js';

export type { ClusterRecord, ExtraRecord, NodeRecord } from './libcman/records.js';
export { ExtraFlag, NodeState } from './libcman/protocol.js';

/** cman refused a request. */
export class CmanError extends Error {
  override readonly name = 'CmanError';

  /** `status` is a negative errno, or a code specific to the command. */
  constructor(
    readonly status: number,
    text: string,
  ) {
    super(text);
  }
}

/** A notification for a listening client. */
export type CmanEvent =
  | { readonly kind: 'state'; readonly quorate: boolean }
  | { readonly kind: 'configuration'; readonly version: number }
  /** The node is asked to leave: answer with `replyToShutdown`. */
  | { readonly kind: 'shutdown'; readonly flags: number }
  | { readonly kind: 'port'; readonly nodeId: number; readonly isOpen: boolean }
  | { readonly kind: 'data'; readonly nodeId: number; readonly port: number; readonly data: Uint8Array }
  | {
      readonly kind: 'ring';
      readonly members: readonly number[];
      readonly left: readonly number[];
      readonly joined: readonly number[];
    };

export interface VersionRecord {
  /** `6.2.0`, as in all cman 3 releases. */
  readonly protocol: string;
  readonly configuration: number;
}

interface Waiting {
  readonly command: number;
  readonly resolve: (answer: { readonly status: number; readonly body: Uint8Array }) => void;
  readonly reject: (error: Error) => void;
}

const { EPERM, ENOENT, EBUSY, EINVAL, ENOTCONN, ETIMEDOUT, EALREADY, EADDRINUSE } = Errno;
const MEANING = new Map<number, string>([
  [-EPERM, 'only root and the user of the daemon may do that'],
  [-ENOENT, 'there is no such node, or this one is not on a ring yet'],
  [-EBUSY, 'a program or the resource manager has refused, or the node is busy: see the log, and try again'],
  [-EINVAL, 'the value is invalid, or the operation is not possible now'],
  [-EADDRINUSE, 'another program has this port'],
  [-ENOTCONN, 'that node is not a member'],
  [-ETIMEDOUT, 'the operation timed out'],
  [-EALREADY, 'the operation is already in progress'],
]);

/** Messages to a libcman client have no size limit. */
const ANY_SIZE = 1 << 30;

/** libcman's calls, over a Chorale connection. */
export class CmanClient {
  private readonly reader = new PacketReader(ANY_SIZE);
  private readonly waiting: Waiting[] = [];
  private listener: ((event: CmanEvent) => void) | undefined;

  constructor(private readonly connection: ServiceConnection) {
    connection.onEvent((message) => {
      if (messageId(message) !== 0) return;
      for (const one of this.reader.read(responseBody(message, 'cman'))) this.received(one);
    });
    connection.onClose((reason) => {
      const error = reason ?? new Error('the connection to cman was closed');
      for (const { reject } of this.waiting.splice(0)) reject(error);
    });
  }

  /** Connects to the daemon on this host. */
  static async open(options?: ConnectOptions): Promise<CmanClient> {
    return new CmanClient(await connect('cman', options));
  }

  /** Ends the connection, like `cman_finish`, when the messages of `sendData` have reached the daemon. */
  close(): void {
    const close = (): void => this.connection.close();
    this.listener = undefined;
    if (this.connection.sent?.()?.then(close, close) === undefined) close();
  }

  /** Calls `listener` when the connection has ended. */
  onClose(listener: (reason?: Error) => void): void {
    this.connection.onClose(listener);
  }

  /** Whether this node has quorum, like `cman_is_quorate`. */
  async isQuorate(): Promise<boolean> {
    return (await this.ask(Command.IS_QUORATE)).status === 1;
  }

  /** All nodes, including non-members, and the quorum device with id 0. */
  async nodes(): Promise<NodeRecord[]> {
    const { status, body } = await this.ask(Command.GET_ALL_MEMBERS);
    return Array.from({ length: status }, (_, i) => decodeNode(body.subarray(i * NODE_BYTES, (i + 1) * NODE_BYTES)));
  }

  /** By its name or its id; 0 is this node. */
  async node(which: string | number): Promise<NodeRecord> {
    const record = new Fields(NODE_BYTES).set32(0, NODE_BYTES);
    if (typeof which === 'string') record.setText(24, 255, which);
    else record.set32(4, which);
    return decodeNode((await this.ask(Command.GET_NODE, record.bytes)).body);
  }

  /** @internal A member's address on each link, like `cman_get_node_addrs`. */
  async addressesOf(nodeId: number): Promise<Uint8Array[]> {
    return decodeAddresses((await this.ask(Command.GET_NODE_ADDRESSES, numbers(nodeId))).body);
  }

  /** @internal The votes that a node expects, from `cman_get_node_extra`. */
  async expectedVotesOf(nodeId: number): Promise<number> {
    return new Fields(20, (await this.ask(Command.GET_NODE_EXTRA, numbers(nodeId))).body).i32(12);
  }

  /** @internal Like `cman_set_debuglog`. */
  async setDebugLog(level: number): Promise<void> {
    await this.ask(Command.SET_DEBUG_LOG, numbers(level));
  }

  /** Rejects with ENOENT if none is registered. */
  quorumDevice(): Promise<NodeRecord> {
    return this.node(DEVICE_ID);
  }

  /** The cluster's name, id and generation, like `cman_get_cluster`. */
  async cluster(): Promise<ClusterRecord> {
    return decodeCluster((await this.ask(Command.GET_CLUSTER)).body);
  }

  /** The votes, flags and addresses, like `cman_get_extra_info`. */
  async extra(): Promise<ExtraRecord> {
    return decodeExtra((await this.ask(Command.GET_EXTRA_INFO)).body);
  }

  /** The versions of the protocol and the configuration, like `cman_get_version`. */
  async version(): Promise<VersionRecord> {
    const fields = new Fields(16, (await this.ask(Command.GET_VERSION)).body);
    return { protocol: `${fields.u32(0)}.${fields.u32(4)}.${fields.u32(8)}`, configuration: fields.u32(12) };
  }

  /** The number of connected clients, including this one. */
  async programs(): Promise<number> {
    return (await this.ask(Command.GET_JOIN_COUNT)).status;
  }

  /** Reloads the configuration on all nodes. It must have a newer version. */
  async reload(): Promise<void> {
    await this.ask(Command.SET_VERSION, encodeVersion(0)).catch((error: unknown) => {
      if (!(error instanceof CmanError) || error.status !== -2) throw error;
      const text = 'the configuration cannot be read, or has no newer config_version: see the daemon’s log';
      throw new CmanError(error.status, text);
    });
  }

  /** Changes the expected votes, and so the quorum, like `cman_set_expected_votes`. */
  async expectVotes(votes: number): Promise<void> {
    await this.ask(Command.SET_EXPECTED_VOTES, numbers(votes));
  }

  /** Defaults to this node. */
  async setVotes(votes: number, nodeId = 0): Promise<void> {
    await this.ask(Command.SET_VOTES, numbers(nodeId, votes));
  }

  /** Tells a node's daemon to exit, like `cman_kill_node`. This is not fencing. */
  async killNode(nodeId: number): Promise<void> {
    await this.ask(Command.KILL_NODE, numbers(nodeId));
  }

  /** Resolves when the other nodes know that this node is leaving. Listening clients may veto it, unless it is forced. */
  async leave({ isRemoved = false, isForced = false } = {}): Promise<void> {
    const flags = (isForced ? ShutdownFlag.ANYWAY : 0) | (isRemoved ? ShutdownFlag.REMOVED : 0);
    await this.ask(Command.TRY_SHUTDOWN, numbers(flags));
  }

  /** Allows or vetoes a requested shutdown, like `cman_replyto_shutdown`. */
  replyToShutdown(isAgreed: boolean): void {
    this.send(Command.SHUTDOWN_REPLY, numbers(Number(isAgreed)));
  }

  /** Makes this program the node's quorum device, like `cman_register_quorum_device`. */
  async registerQuorumDevice(name: string, votes: number): Promise<void> {
    await this.ask(Command.REGISTER_DEVICE, device(name, votes));
  }

  /** Changes the votes of the registered device, like `cman_update_quorum_device`. */
  async updateQuorumDevice(name: string, votes: number): Promise<void> {
    await this.ask(Command.UPDATE_DEVICE, device(name, votes));
  }

  /**
   * Must be repeated within `quorum_dev_poll`. `choice` names the node whose side of a partition keeps the votes, or 0 while that is
   * in doubt, and expires after `validMs`. Without it, a side that needs the votes waits at least 10 s before it fences.
   */
  async pollQuorumDevice(
    isAvailable: boolean,
    choice?: { readonly master: number; readonly validMs: number },
  ): Promise<void> {
    await this.ask(Command.POLL_DEVICE, numbers(Number(isAvailable), choice?.master ?? 0, choice?.validMs ?? 0));
  }

  /** Removes the device and its votes, like `cman_unregister_quorum_device`. */
  async unregisterQuorumDevice(): Promise<void> {
    await this.ask(Command.UNREGISTER_DEVICE);
  }

  /** Subscribes to events. */
  async listen(listener: (event: CmanEvent) => void): Promise<void> {
    this.listener = listener;
    await this.ask(Command.NOTIFY);
    await this.ask(Command.START_CONFCHG);
  }

  /** Receives the messages that are sent to this port, like `cman_start_recv_data`. */
  async bind(port: number): Promise<void> {
    await this.ask(Command.BIND, numbers(port));
  }

  /** Sends to a port of one node, or of all (node 0). Port 0 means the port that this client is bound to. */
  sendData(message: Bytes, { nodeId = 0, port = 0 } = {}): void {
    const data = toBytes(message, 'a message');
    this.send(Command.DATA, new Fields(8 + data.length).set32(0, nodeId).set32(4, port).set(8, data).bytes);
  }

  private ask(command: number, body?: Uint8Array): Promise<{ readonly status: number; readonly body: Uint8Array }> {
    return new Promise((resolve, reject) => {
      this.waiting.push({ command: (command | REPLY) >>> 0, resolve, reject });
      this.send(command, body);
    });
  }

  private send(command: number, body?: Uint8Array): void {
    this.connection.send(requestMessage(0, packet(command, body)));
  }

  private received({ command, body }: Packet): void {
    const fields = new Fields(12, body);
    if (command === Command.EVENT) this.notified(fields.i32(0), fields.i32(4));
    else if (command === Command.CONFCHG) {
      const ids = Array.from({ length: (body.length - 12) / 4 }, (_, i) => fields.u32(12 + 4 * i));
      const left = fields.u32(0);
      const joined = left + fields.u32(4);
      this.listener?.({
        kind: 'ring',
        members: ids.slice(0, left),
        left: ids.slice(left, joined),
        joined: ids.slice(joined),
      });
    } else if (command === (Command.DATA | REPLY) >>> 0) {
      this.listener?.({ kind: 'data', nodeId: fields.u32(0), port: fields.u32(4), data: body.slice(8) });
    } else {
      // Replies mostly come in request order, but one that waits for other nodes comes later.
      const at = this.waiting.findIndex((one) => one.command === command);
      const [asked] = at < 0 ? [] : this.waiting.splice(at, 1);
      const status = fields.i32(0);
      if (status >= 0) asked?.resolve({ status, body: body.subarray(4) });
      else asked?.reject(new CmanError(status, MEANING.get(status) ?? `cman refused it with status ${status}`));
    }
  }

  private notified(reason: number, argument: number): void {
    const { PORT_CLOSED, PORT_OPENED, STATE_CHANGE, TRY_SHUTDOWN, CONFIG_UPDATE } = Reason;
    if (reason === STATE_CHANGE) this.listener?.({ kind: 'state', quorate: argument !== 0 });
    if (reason === CONFIG_UPDATE) this.listener?.({ kind: 'configuration', version: argument });
    if (reason === TRY_SHUTDOWN) this.listener?.({ kind: 'shutdown', flags: argument });
    if (reason === PORT_OPENED || reason === PORT_CLOSED) {
      this.listener?.({ kind: 'port', nodeId: argument, isOpen: reason === PORT_OPENED });
    }
  }
}

function device(name: string, votes: number): Uint8Array {
  return new Fields(260).set32(0, votes).setText(4, 256, name).bytes;
}
