import { SERVICE_IDS } from '../../base/service-table.js';
import type { Logger } from '../../base/logger.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import type { SyncParticipant } from '../../host/sync/participant.js';
import type { Configuration, MessageReceiver } from '../../base/ring.js';
import { Refusals, ringHandlers } from '../handlers.js';
import { Outbox } from '../../host/contract/outbox.js';
import { ringMessage, textAt } from '../../client/protocol/packet.js';
import { RequestId, TrackEvent, ValueType } from './protocol.js';
import { ClientWrites } from './client-writes.js';
import type { Icmap, KeyMap } from './icmap.js';
import { CmapRequests } from './requests.js';
import type { SharedKeys } from './shared-keys.js';

export interface CmapDependencies {
  readonly ring: ServiceRing;
  readonly logger: Logger;
  /** The node's map, filled from the configuration; the engine keeps `runtime.members` in it. */
  readonly map: Icmap;
  readonly statistics: KeyMap;
  /** A member's addresses as `runtime.members.ID.ip` shows them: `r(0) ip(10.0.0.1) `. */
  addressOf(nodeId: number): string;
  /** The ring keys describe a remote ring, as on a satellite, and another service fills them. Default: false. */
  readonly isRemote?: boolean;
  /** @internal The quorum provider withholds quorum from a node with an older version, and reloads it. So that node stays. */
  readonly providerChecksVersion?: boolean;
  /** The user that the daemon runs as. Default: root. */
  readonly daemonUid?: () => number;
  /** Stops the daemon gracefully. `reason` includes the remedy. */
  shutdown(reason: string): void;
}

/** The reason field of a ring message. */
const SYNCHRONIZATION = 0;
const NEW_CONFIG_VERSION = 1;

const MESSAGE = 48;
const ITEM = 280;
const KEY_ROOM = 256;
const CONFIG_VERSION = 'totem.config_version';

/**
 * The configuration map (service 0): typed keys that clients read, set and track. On the ring it compares the nodes' configuration
 * versions: a node that joins with an older one shuts down.
 */
export class CmapEngine implements ServiceEngine, SyncParticipant {
  readonly name = 'cmap';
  readonly id = 0;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly requests: readonly RequestHandler[];
  /** Each request checks its key. */
  readonly grantedRequests = 'all';
  /** @internal */
  readonly replicated: ReadonlySet<number> = new Set([RequestId.SET, RequestId.DELETE, RequestId.ADJUST]);
  readonly sync?: SyncParticipant;
  readonly map: Icmap;
  /** @internal */
  readonly statistics: KeyMap;
  /** @internal */
  readonly writes: ClientWrites;
  private readonly ring: ServiceRing;
  private readonly outbox: Outbox;
  readonly refusals: Refusals;
  private readonly clients: CmapRequests;
  private ownVersion = 0n;
  /** The versions that the members have sent since the last synchronization began. */
  private readonly versions = new Map<number, bigint>();
  private isAlone = true;
  private firstSync = true;

  constructor(private readonly dependencies: CmapDependencies) {
    const { ring, logger, map, statistics } = dependencies;
    if (dependencies.isRemote !== true) this.sync = this;
    this.ring = ring;
    this.map = map;
    this.outbox = new Outbox(ring, false);
    this.refusals = new Refusals(logger);
    this.statistics = statistics;
    this.writes = new ClientWrites(map, this.refusals, logger, dependencies.daemonUid ?? (() => 0));
    this.clients = new CmapRequests(map, statistics, this.refusals, this.writes);
    this.requests = this.clients.handlers;
    this.messages = ringHandlers(this.refusals, [[MESSAGE, (message, sender) => this.keysReceived(message, sender)]]);
  }

  start(): void {
    if (this.sync === undefined) return;
    const { ADD, DELETE, MODIFY } = TrackEvent;
    this.map.track(CONFIG_VERSION, ADD | DELETE | MODIFY, () => {
      this.ownVersion = this.configVersion();
      this.outbox.send(0, this.versionBody(NEW_CONFIG_VERSION));
    });
  }

  stop(): void {
    this.outbox.close();
  }

  /** Delegates changes of the keys that `keys` owns. Without it all keys are local. */
  share(keys: SharedKeys): void {
    this.writes.shared = keys;
  }

  clientConnected(client: Client): void {
    this.clients.connect(client);
  }

  clientDisconnected(client: Client): void {
    this.clients.disconnect(client);
  }

  /** Members are marked as left at the transitional configuration, and as joined at the regular one. */
  configurationChanged({ left, joined }: Configuration): void {
    if (this.sync === undefined) return;
    for (const nodeId of left) this.map.setString(`runtime.members.${nodeId}.status`, 'left');
    for (const nodeId of joined) {
      const key = `runtime.members.${nodeId}`;
      const count = this.map.u32(`${key}.join_count`) ?? 0;
      const address = this.dependencies.addressOf(nodeId);
      if (address !== this.map.string(`${key}.ip`)) this.map.setString(`${key}.ip`, address);
      this.map.setNumber(`${key}.join_count`, ValueType.U32, count + 1);
      this.map.setString(`${key}.status`, 'joined');
    }
  }

  syncInit(_transitional: readonly number[], members: readonly number[]): void {
    // The transitional list is no sign of that: it is empty too if a starting node joins the others at once.
    this.isAlone = members.length === 1;
    this.ownVersion = this.configVersion();
    this.versions.clear();
  }

  syncProcess(): boolean {
    return this.ring.multicast(0, [this.versionBody(SYNCHRONIZATION)]);
  }

  /** Only at the first synchronization with others: later on, versions differ while a reload is under way. */
  syncActivate(): void {
    if (this.isAlone || !this.firstSync || this.dependencies.providerChecksVersion) return;
    this.firstSync = false;
    // The management service fetches a newer file from a member that has it too. A message of an interrupted synchronization can
    // precede its sender's list of services, so this is decided only now.
    const isManaged = (node: number): boolean => this.ring.servicesOf?.(node)?.has(SERVICE_IDS.management) === true;
    let highest = this.ownVersion;
    for (const [node, version] of this.versions)
      if (version > highest && !(isManaged(node) && isManaged(this.ring.nodeId))) highest = version;
    if (this.ownVersion === 0n || highest === this.ownVersion) return;
    const reason =
      `another node has totem.config_version ${highest}, this one has ${this.ownVersion}: ` +
      'copy the newer configuration file to this node and start it again';
    this.dependencies.logger.log('error', reason);
    this.dependencies.shutdown(reason);
  }

  syncAbort(): void {
    // The received versions stay valid, and syncInit starts over.
  }

  dump(): unknown {
    return { keys: this.map.dump(), refused: this.refusals.count };
  }

  private configVersion(): bigint {
    return this.map.u64(CONFIG_VERSION) ?? 0n;
  }

  private versionBody(reason: number): Uint8Array {
    const value = this.map.get(CONFIG_VERSION);
    const length = value?.bytes.length ?? 0;
    const message = ringMessage(MESSAGE + Math.ceil((ITEM + length) / 8) * 8)
      .u8(16, reason)
      .u8(24, 1)
      .u8(MESSAGE, CONFIG_VERSION.length)
      .text(MESSAGE + 8, CONFIG_VERSION, KEY_ROOM)
      .u64(MESSAGE + 272, length);
    if (value) message.u8(MESSAGE + 264, value.type).put(MESSAGE + ITEM, value.bytes);
    return message.body;
  }

  private keysReceived(message: MessageView, sender: number): void {
    const reason = message.u8(16);
    const version = findVersion(message);
    if (reason !== SYNCHRONIZATION && reason !== NEW_CONFIG_VERSION) return;
    if (sender !== this.ring.nodeId) this.versions.set(sender, version);
    this.map.setNumber(`runtime.members.${sender}.config_version`, ValueType.U64, version);
  }
}

/** The configuration's version among the items, 0 if it is not there. Every item's bounds are checked. */
function findVersion(message: MessageView): bigint {
  let version = 0n;
  let at = MESSAGE;
  for (let left = message.u8(24); left > 0; left--) {
    const length = message.u64(at + 272);
    if (length > BigInt(message.length)) throw new MalformedMessage(`an item announces ${length} bytes`);
    message.subarray(at, ITEM + Number(length));
    const isVersion = message.u16(at) === CONFIG_VERSION.length && textAt(message, at + 8, KEY_ROOM) === CONFIG_VERSION;
    if (isVersion && message.u8(at + 264) === ValueType.U64) {
      if (length !== 8n) throw new MalformedMessage(`a u64 of ${length} bytes`);
      version = message.u64(at + ITEM);
    }
    at += Math.ceil((ITEM + Number(length)) / 8) * 8;
  }
  return version;
}
