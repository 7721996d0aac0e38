import type { ServiceRing } from 'chorale/sdk/engine';
import { encodeAddress, type Address } from './model/messages.js';

const AGREED = 0;
const SAFE = 1;

interface Message {
  readonly parts: readonly Uint8Array[];
  readonly guarantee: 0 | 1;
}

/** Queues messages and multicasts them in order when the ring has room. Nothing is sent during service synchronization. */
export class RingLink {
  private readonly waiting: Message[] = [];
  private isWaitingForRoom = false;
  private sent = 0;
  private back = 0;
  /** Callbacks that wait for this many of this node's messages to be delivered. */
  private readonly whenBack: (readonly [count: number, done: () => void])[] = [];

  constructor(private readonly ring: ServiceRing) {}

  /** Sends on port 0, to all nodes unless a target is given. */
  send(body: Uint8Array, target = 0): void {
    this.push({ port: 0, sourcePort: 0, flags: 0, target }, body, AGREED);
  }

  /** Multicasts with safe delivery. */
  sendSafe(body: Uint8Array): void {
    this.push({ port: 0, sourcePort: 0, flags: 0, target: 0 }, body, SAFE);
  }

  push(address: Omit<Address, 'source'>, body: Uint8Array, guarantee: 0 | 1): void {
    const header = encodeAddress({ ...address, source: this.ring.nodeId });
    this.waiting.push({ parts: [header, body], guarantee });
    this.sent++;
    this.flush();
  }

  /** Calls back when all messages sent so far have been delivered on this node. */
  whenDone(done: () => void): void {
    this.whenBack.push([this.sent, done]);
  }

  /** One of this node's own messages has been delivered. */
  ownDelivered(): void {
    this.back++;
    while (this.whenBack.length > 0 && this.whenBack[0]![0] <= this.back) this.whenBack.shift()![1]();
  }

  private flush(): void {
    while (this.waiting.length > 0 && !this.ring.synchronizing) {
      const { parts, guarantee } = this.waiting[0]!;
      if (!this.ring.multicast(0, parts, guarantee)) break;
      this.waiting.shift();
    }
    if (this.waiting.length === 0 || this.isWaitingForRoom) return;
    this.isWaitingForRoom = true;
    this.ring.whenRoom(() => {
      this.isWaitingForRoom = false;
      this.flush();
    });
  }
}
