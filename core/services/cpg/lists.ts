import { concat } from '../../base/bytes.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import type { Guarantee } from '../../base/ring.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { RingFn, Size } from './protocol.js';
import { aligned, entryData, nextEntry } from '../../client/protocol/list.js';
import type { Outbox } from '../../host/contract/outbox.js';
import type { CpgConnection } from './connection.js';

const nothing = new Uint8Array(0);
/** The padding between entries, indexed by length. */
const PADDINGS = Array.from({ length: aligned(1) }, (_, length) => new Uint8Array(length));

/** Sends a single message. Returns false if the send queue is full. */
export type Multicast = (connection: CpgConnection, data: Uint8Array, guarantee: Guarantee) => boolean;

/**
 * Batches client multicasts while every member supports lists: all messages of one client that leave in one frame become one ring
 * message. If a member without list support joins while a list is queued, all nodes ignore that list on delivery, and its sender
 * resends the messages one by one. The client's later messages wait until its lists have been delivered, so that nothing overtakes
 * them.
 */
export class Lists {
  /** Connections that have sent lists, by id. */
  private readonly senders = new Map<number, CpgConnection>();
  /** The last list sent, which may still be appended to: its connection, guarantee, message number and length. */
  private last: CpgConnection | undefined;
  private lastGuarantee: Guarantee = 0;
  private lastMessage = 0;
  private lastLength = 0;
  private readonly entry = new Int32Array(Size.ENTRY / 4);
  /** Reused part arrays, for one message and for a list. The first part is the list header, or the padding after the previous entry. */
  private readonly one: Uint8Array[] = [nothing, new Uint8Array(this.entry.buffer), nothing];
  private readonly all: Uint8Array[] = [nothing, nothing];

  constructor(
    private readonly sync: { readonly allReadLists: boolean },
    private readonly ring: ServiceRing,
    private readonly outbox: Outbox,
    private readonly multicast: Multicast,
  ) {}

  /** Returns false if the message must be retried. */
  sendOne(connection: CpgConnection, data: Uint8Array, guarantee: Guarantee): boolean {
    if (!this.mayGo(connection)) return false;
    if (!this.sync.allReadLists) return this.multicast(connection, data, guarantee);
    this.entry[0] = data.length;
    this.one[2] = data;
    return this.send(connection, this.one, Size.ENTRY + data.length, guarantee);
  }

  /**
   * Sends the list in a request. Returns false if the request must be dispatched again for the rest. A malformed list throws
   * MalformedMessage before anything is sent.
   */
  sendAll(connection: CpgConnection, request: MessageView, guarantee: Guarantee): boolean {
    if (!this.mayGo(connection)) return false;
    let at = connection.listDone || Size.MULTICASTS;
    connection.listDone = 0;
    checkList(request, at);
    if (at >= request.length) return true;
    if (this.sync.allReadLists) {
      const length = request.length - at;
      this.all[1] = request.subarray(at, length);
      return this.send(connection, this.all, length, guarantee);
    }
    for (; at < request.length; at = nextEntry(request, at)) {
      if (this.multicast(connection, entryData(request, at), guarantee)) continue;
      connection.listDone = at;
      return false;
    }
    return true;
  }

  /** Called when one of this node's lists is delivered. */
  returned(message: MessageView): void {
    // Connection ids fit in the low 32 bits.
    const connection = this.senders.get(message.u32(176));
    if (connection === undefined) return;
    connection.listsInFlight--;
    if (!this.sync.allReadLists) this.sendAgain(connection, message);
    if (connection.listsInFlight > 0) return;
    connection.afterDelivery?.();
    connection.afterDelivery = undefined;
    if (connection.isGone) this.senders.delete(connection.client.id);
  }

  /** The client has disconnected. */
  gone(connection: CpgConnection): void {
    connection.isGone = true;
    if (connection.listsInFlight === 0) this.senders.delete(connection.client.id);
  }

  /** Calls `then` once all lists of the connection have been delivered, so that nothing overtakes them. */
  behind(connection: CpgConnection, then: () => void): void {
    if (connection.listsInFlight === 0) then();
    else connection.afterDelivery = then;
  }

  /** Sends the messages of a list one by one. */
  private sendAgain(connection: CpgConnection, list: MessageView): void {
    const guarantee = list.u32(156) as Guarantee;
    for (let at: number = Size.MCAST; at < list.length; at = nextEntry(list, at)) {
      const data = entryData(list, at);
      this.outbox.send(RingFn.MCAST, concat([connection.multicastHead(data.length), data]), guarantee);
    }
  }

  private mayGo(connection: CpgConnection): boolean {
    return this.outbox.clear && (this.sync.allReadLists || connection.listsInFlight === 0);
  }

  /** Sends `length` bytes of entries. They are appended to the last list if it has the same connection and guarantee and is still queued. */
  private send(connection: CpgConnection, parts: Uint8Array[], length: number, guarantee: Guarantee): boolean {
    const { ring } = this;
    const appender = ring.extensions?.appendInPlace;
    if (connection === this.last && guarantee === this.lastGuarantee) {
      const start = aligned(this.lastLength);
      parts[0] = PADDINGS[start - this.lastLength]!;
      if (appender?.lengthen(this.lastMessage, parts) === true) {
        this.lastLength = start + length;
        return true;
      }
    }
    parts[0] = connection.multicastHead(0, guarantee);
    if (!ring.multicast(RingFn.MULTICASTS, parts, guarantee)) return false;
    this.last = connection;
    this.lastGuarantee = guarantee;
    this.lastMessage = appender?.lastMessage ?? 0;
    this.lastLength = Size.MCAST + length;
    connection.listsInFlight++;
    this.senders.set(connection.client.id, connection);
    return true;
  }
}

/** Throws MalformedMessage unless a valid list starts at `from`. Returns the number of its entries. */
export function checkList(message: MessageView, from: number): number {
  if (!message.littleEndian) throw new MalformedMessage('a list must be little-endian');
  let count = 0;
  for (let at = from; at < message.length; count++) {
    const length = message.u32(at);
    const left = message.length - at - Size.ENTRY;
    if (length > left) throw new MalformedMessage(`a list has a message of ${length} bytes where ${left} are left`);
    at = aligned(at + Size.ENTRY + length);
  }
  return count;
}
