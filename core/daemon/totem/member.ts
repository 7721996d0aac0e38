import { Guarantee, formatRingId, type Configuration, type RingGroup } from '../../base/ring.js';
import type { Store } from '../../base/store.js';
import { ClusterError } from '../../client/protocol/cluster-error.js';
import { ClockScope } from '../../host/loading/clock-scope.js';
import { SyncEngine } from '../../host/sync/sync-engine.js';
import type { Totem } from '../../totem/totem.js';
import { createTotem } from '../node/create-totem.js';
import type { NodeBindings } from '../node/node.js';
import { TotemOutbound } from '../node/outbound.js';
import { EventQueue } from './event-queue.js';
import type { TotemRing } from './types.js';

const MAX_MESSAGE_BYTES = 2 ** 20;

/** Totem draws each ring's number at random if it cannot store the last one, so that a restart repeats none: see `RingSequences`. */
const NO_STORE: Store = { load: () => undefined, save: () => undefined, kept: () => 'no', isDiskless: true };

interface Waiting {
  readonly bytes: Uint8Array;
  readonly guarantee: Guarantee;
  resolve(): void;
  reject(error: Error): void;
}

/** Totem without services. It starts when it is created, and closes its transport. */
export class RingMember implements TotemRing {
  readonly name: string;
  readonly events = new EventQueue((error) => queueMicrotask(() => this.#leave(error)));
  readonly #totem: Totem;
  readonly #group: RingGroup;
  readonly #sync: SyncEngine;
  readonly #outbound: TotemOutbound;
  readonly #clock: ClockScope;
  readonly #waiting: Waiting[] = [];
  #left: readonly number[] = [];
  #refusal: Error | undefined;
  #closing: Promise<void> | undefined;
  #onLeft: (() => void) | undefined;

  constructor(
    bindings: Pick<NodeBindings, 'transport' | 'clock' | 'entropy' | 'loggerOf' | 'options'>,
    nameOf: (nodeId: number) => string,
  ) {
    this.name = nameOf(bindings.options.nodeId);
    const clock = (this.#clock = new ClockScope(bindings.clock));
    const { ring, totem } = createTotem({ ...bindings, clock, store: NO_STORE });
    this.#totem = totem;
    this.#group = totem.join('library', (message, sender) =>
      this.events.push({ kind: 'message', sender: nameOf(sender), data: message.copy(0, message.length) }),
    );
    totem.onConfiguration((configuration) => this.#announce(configuration, nameOf));
    // Even without services, all members must return to the ordinary send queue at one position in the order.
    this.#sync = new SyncEngine({ totem, logger: bindings.loggerOf('SYNC'), onComplete: () => undefined });
    this.#outbound = new TotemOutbound(ring, totem, () => ring.phase === 'operational' && !this.#sync.running);
    totem.start();
  }

  async multicast(data: Uint8Array | string, options?: { readonly safe?: boolean }): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    const bytes = bytesOf(data);
    const guarantee = options?.safe === true ? Guarantee.SAFE : Guarantee.AGREED;
    if (this.#waiting.length === 0 && this.#send(bytes, guarantee)) return;
    if (this.#waiting.length === 0) this.#totem.afterToken(() => this.#sendWaiting());
    // The caller may reuse its buffer at once.
    await new Promise<void>((resolve, reject) =>
      this.#waiting.push({ bytes: new Uint8Array(bytes), guarantee, resolve, reject }),
    );
  }

  close(): Promise<void> {
    return (this.#closing ??= new Promise((resolve) => {
      if (this.#clock.closed) return resolve();
      this.#refusal = closed();
      this.#onLeft = resolve;
      // Totem cannot leave inside its own callback.
      const leave = this.#clock.timer(() => this.#leave());
      const isUnsent = (): boolean => {
        if (this.#waiting.length > 0 || !this.#outbound.isEmpty) return true;
        leave.start(0);
        return false;
      };
      leave.start(this.#outbound.timeoutMs);
      if (isUnsent()) this.#totem.afterToken(isUnsent);
    }));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #send(bytes: Uint8Array, guarantee: Guarantee): boolean {
    return !this.#sync.running && !this.#totem.hasEnoughQueued && this.#group.multicast([bytes], guarantee);
  }

  /** Returns whether messages still wait. */
  #sendWaiting(): boolean {
    const blocked = this.#waiting.findIndex(({ bytes, guarantee }) => !this.#send(bytes, guarantee));
    for (const sent of this.#waiting.splice(0, blocked < 0 ? Infinity : blocked)) sent.resolve();
    return blocked >= 0;
  }

  #announce({ kind, ringId, members, joined, left }: Configuration, nameOf: (nodeId: number) => string): void {
    const names = (nodes: readonly number[]): string[] => nodes.map(nameOf).sort();
    if (kind === 'transitional') {
      this.#left = left;
      // A node's first ring has no predecessor.
      if (members.length > 0) this.events.push({ kind, members: names(members) });
      return;
    }
    const change = { members: names(members), joined: names(joined), left: names(this.#left) };
    this.events.push({ kind: 'membership', ringId: formatRingId(ringId), ...change });
  }

  #leave(error?: Error): void {
    if (this.#clock.closed) return;
    this.#refusal = error ?? closed();
    this.#totem.leave();
    this.#clock.close();
    for (const unsent of this.#waiting.splice(0)) unsent.reject(this.#refusal);
    this.events.close(error);
    this.#onLeft?.();
  }
}

function closed(): Error {
  return new ClusterError('CLOSED', 'the ring is closed, and the message was not sent: open it again');
}

function bytesOf(data: unknown): Uint8Array {
  const bytes = typeof data === 'string' ? Buffer.from(data) : data;
  if (!(bytes instanceof Uint8Array))
    throw new ClusterError('INVALID_ARGUMENT', 'a message must be a string or a Uint8Array');
  if (bytes.length <= MAX_MESSAGE_BYTES) return bytes;
  const text = `the message has ${bytes.length} bytes, and the limit is ${MAX_MESSAGE_BYTES}: send it in parts`;
  throw new ClusterError('LIMIT_EXCEEDED', text);
}
