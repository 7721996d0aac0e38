import type { Logger } from '../../base/logger.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { ringExtension, type ServiceRing } from '../../host/contract/service-ring.js';
import type { SyncParticipant } from '../../host/sync/participant.js';
import type { RingId } from '../../base/ring.js';
import { downlistBody, joinlistBody, LISTS, nameAt, Reason, RingFn, Size } from './protocol.js';
import { keyOf, type Group, type Process } from './processes.js';
import type { Membership } from './membership.js';
import type { OutsideNodes } from './outside.js';

/** Processes in one JOINLIST message: it stays well below the largest message. A node with more sends several. */
export const JOINLIST_LIMIT = 4096;
/** The limit for a proxied node, so that its list fits the smallest frame. */
const OUTSIDE_JOINLIST_LIMIT = 3;

/**
 * CPG's synchronization. The processes of departed nodes leave their groups as soon as the ring is installed, because all messages of
 * the old ring have been delivered by then, and synchronization can be interrupted repeatedly. Every node then sends its processes.
 * After the barrier, those of new nodes join.
 */
export class CpgSynchronization implements SyncParticipant {
  readonly id = 2;
  readonly name = 'cpg';
  /**
   * Every member supports lists. All nodes see the same value at each message, because it changes only at the start of a ring and at
   * the end of synchronization.
   */
  allReadLists = false;
  private running = false;
  private ringId: RingId = { representative: 0, seq: 0 };
  private members: readonly number[] = [];
  /** Members of the last completed ring that have been on every ring with this node since. */
  private survivors: ReadonlySet<number> = new Set();
  private downlistSent = false;
  private joinlistSent = 0;
  /** The join lists still to be sent on behalf of nodes outside the ring. */
  private proxiedLists: { readonly nodeId: number; readonly body: Uint8Array }[] = [];
  /** The processes that other nodes announced in this round, in arrival order. */
  private readonly announced = new Map<string, AnnouncedProcess>();
  /** The nodes that announced list support in this round. */
  private readonly readers = new Set<number>();
  /** Processes that left while the round was running: a join list may still name them. */
  private readonly gone = new Set<string>();

  constructor(
    private readonly membership: Membership,
    private readonly ring: ServiceRing,
    private readonly logger: Logger,
    private readonly outside: () => OutsideNodes | undefined,
  ) {}

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.forget();
    this.running = true;
    this.allReadLists = false;
    this.ringId = ringId;
    this.members = members;
    this.survivors = new Set(transitional.filter((node) => this.survivors.has(node)));
    this.downlistSent = false;
    this.joinlistSent = 0;
    this.proxiedLists = [];
    const { membership } = this;
    const down = new Set(membership.completed.members.filter((node) => !this.survivors.has(node)));
    membership.removeAll(
      membership.table.local.filter(({ nodeId }) => down.has(nodeId)),
      Reason.NODE_DOWN,
    );
  }

  syncProcess(): boolean {
    const { completed, table, nodeId } = this.membership;
    if (!this.downlistSent) {
      const left = completed.members.filter((node) => !this.survivors.has(node));
      if (!this.ring.multicast(RingFn.DOWNLIST, [downlistBody(completed.members.length, left)])) return false;
      this.downlistSent = true;
      this.proxiedLists = this.listsOf(this.outside()?.proxiedNodes() ?? []);
    }
    const own = table.local.filter((process) => process.nodeId === nodeId);
    while (this.joinlistSent < own.length) {
      const part = own.slice(this.joinlistSent, this.joinlistSent + JOINLIST_LIMIT);
      const body = joinlistBody(part.map(({ pid, group }) => ({ pid, name: group.field })));
      if (!this.ring.multicast(RingFn.JOINLIST, [body])) return false;
      this.joinlistSent += part.length;
    }
    const { proxiedLists } = this;
    const refused = proxiedLists.findIndex(
      (list) => !ringExtension(this.ring, 'proxySend').multicastAs(list.nodeId, RingFn.JOINLIST, [list.body]),
    );
    proxiedLists.splice(0, refused < 0 ? Infinity : refused);
    return refused < 0;
  }

  /** Each list fits one frame: several members may send for the same node, and their fragments could interleave. */
  private listsOf(nodes: readonly number[]): { readonly nodeId: number; readonly body: Uint8Array }[] {
    const processes = new Map<number, Process[]>(nodes.map((node) => [node, []]));
    for (const process of this.membership.table.local) processes.get(process.nodeId)?.push(process);
    return [...processes].flatMap(([nodeId, all]) =>
      Array.from({ length: Math.ceil(all.length / OUTSIDE_JOINLIST_LIMIT) }, (_, i) => {
        const part = all.slice(i * OUTSIDE_JOINLIST_LIMIT, (i + 1) * OUTSIDE_JOINLIST_LIMIT);
        return { nodeId, body: joinlistBody(part.map(({ pid, group }) => ({ pid, name: group.field }))) };
      }),
    );
  }

  syncActivate(): void {
    const { membership } = this;
    membership.completed = { ringId: this.ringId, members: this.members };
    this.survivors = new Set(this.members);
    this.allReadLists = this.members.every((node) => this.readers.has(node));
    membership.addAll([...this.announced.values()].reverse(), Reason.NODE_UP);
    this.removeUnannounced();
    this.forget();
    this.outside()?.completed(this.ringId, this.members);
    membership.announceRing();
  }

  syncAbort(): void {
    this.forget();
  }

  /** Records a node's processes. A truncated list throws MalformedMessage and has no effect. */
  joinlist(message: MessageView, sender: number): void {
    const bytes = message.length - Size.JOINLIST;
    if (bytes % Size.JOINLIST_ENTRY !== 0) {
      throw new MalformedMessage(`a join list of ${message.length} bytes ends with a partial entry`);
    }
    if (!this.running || sender === this.membership.nodeId) return;
    const entries: { readonly pid: number; readonly name: Uint8Array }[] = [];
    for (let at = Size.JOINLIST; at < message.length; at += Size.JOINLIST_ENTRY) {
      entries.push({ pid: message.u32(at), name: nameAt(message, at + 8) });
    }
    for (const { pid, name } of entries) {
      const key = identity(sender, pid, keyOf(name));
      if (this.membership.wide?.keepsOut(name, sender) === true) continue;
      if (!this.gone.has(key)) this.announced.set(key, { nodeId: sender, pid, name });
    }
  }

  /** The down list itself is unused, because each node computes its own. The message also announces list support. */
  downlist(message: MessageView, sender: number): void {
    if (this.running && message.u32(28) === LISTS) this.readers.add(sender);
    const left = message.u32(24);
    if (this.logger.enabled('debug')) this.logger.log('debug', `node ${sender} lost ${left} members`);
  }

  /** Handles a leave during synchronization, which overrides the join lists. Returns whether the group has already been notified. */
  left(group: Group, nodeId: number, pid: number): boolean {
    if (!this.running) return false;
    const key = identity(nodeId, pid, group.key);
    this.gone.add(key);
    this.announced.delete(key);
    const { completed } = this.membership;
    // The node left and rejoined, so its processes from the completed ring have already been removed.
    const isDown = completed.members.includes(nodeId) && !this.survivors.has(nodeId);
    return isDown && !group.find(nodeId, pid);
  }

  /** A remote process that no join list named must have left during a partition. */
  private removeUnannounced(): void {
    const { membership } = this;
    for (const { nodeId, pid, group } of membership.table.local) {
      if (nodeId === membership.nodeId || this.announced.has(identity(nodeId, pid, group.key))) continue;
      membership.leave(group, nodeId, pid, Reason.PROCESS_DOWN);
    }
  }

  private forget(): void {
    this.running = false;
    this.readers.clear();
    this.announced.clear();
    this.gone.clear();
  }
}

interface AnnouncedProcess {
  readonly nodeId: number;
  readonly pid: number;
  readonly name: Uint8Array;
}

function identity(nodeId: number, pid: number, groupKey: string): string {
  return `${nodeId} ${pid} ${groupKey}`;
}
