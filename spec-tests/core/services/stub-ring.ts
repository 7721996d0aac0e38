import { MessageView } from '../../../core/base/message-view.js';
import type { ServiceEngine } from '../../../core/host/contract/service-engine.js';
import type { ServiceRing, ServiceRingExtensions } from '../../../core/host/contract/service-ring.js';

/** A message an engine multicast, without its header. */
export interface Multicast {
  readonly fn: number;
  readonly body: Uint8Array;
  readonly guarantee: number;
}

/** A ring that keeps what is multicast; what comes back is up to the test. */
export class StubRing implements ServiceRing {
  readonly sent: Multicast[] = [];
  readonly extensions: Partial<ServiceRingExtensions> = { appendInPlace: this };
  full = false;
  lastMessage = 0;
  synchronizing = false;
  private waiters: (() => void)[] = [];

  constructor(readonly nodeId: number) {}

  multicast(fn: number, parts: readonly Uint8Array[], guarantee: 0 | 1 = 0): boolean {
    if (this.full) return false;
    this.sent.push({ fn, body: new Uint8Array(Buffer.concat(parts)), guarantee });
    this.lastMessage++;
    return true;
  }

  lengthen(message: number, parts: readonly Uint8Array[]): boolean {
    const last = this.sent.at(-1);
    if (message !== this.lastMessage || last === undefined) return false;
    this.sent.splice(-1, 1, { ...last, body: new Uint8Array(Buffer.concat([last.body, ...parts])) });
    return true;
  }

  canMulticast(): boolean {
    return !this.full;
  }

  whenRoom(listener: () => void): void {
    this.waiters.push(listener);
  }

  tokenPassed(): void {
    for (const waiter of this.waiters.splice(0)) waiter();
  }

  get waiting(): number {
    return this.waiters.length;
  }

  /** Gives everything sent so far to the engine, as from this node. */
  loop(engine: ServiceEngine): void {
    for (const { fn, body } of this.sent.splice(0)) deliver(engine, fn, body, this.nodeId);
  }
}

/** Delivers a message, given without its header, to an engine. */
export function deliver(engine: ServiceEngine, fn: number, body: Uint8Array, sender: number): void {
  const bytes = new Uint8Array(16 + body.length);
  const view = new DataView(bytes.buffer);
  view.setInt32(0, (engine.id << 16) | fn, true);
  view.setInt32(8, bytes.length, true);
  bytes.set(body, 16);
  engine.messages[fn]!(MessageView.over(bytes), sender);
}
