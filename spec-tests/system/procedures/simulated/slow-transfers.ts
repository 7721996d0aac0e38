import { concat } from '../../../../core/base/bytes.js';
import type { Clock, Timer } from '../../../../core/base/clock.js';
import type { Plugin, PluginContext } from '../../../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../../../core/host/contract/service-engine.js';
import type { ServiceRing } from '../../../../core/host/contract/service-ring.js';
import type { ChoraleNode } from '../../../../core/daemon/node/node.js';
import { EPOCH_BYTES, Fn as DurableFn, doubleAt } from '../../../../core/replication/durable/wire.js';
import { Fn } from '../../../../core/replication/engine-wire.js';
import { Chunk } from '../../../../core/replication/messages.proto.js';
import { wrapEngine } from '../../../support/wrap-engine.js';

export const CATCH_UP_MS = 30_000;
/** The amount that a catch-up transfers in that time. */
export const BALLAST_BYTES = 256 * 1024;
const RETRY_MS = 1000;
/** A merge sends this much in synchronization, and a join sends it with the rest. It is fast in both. */
const FIRST_PART_BYTES = 128 * 1024;

type Room = Pick<ServiceRing, 'whenRoom'>;

/** The messages of one transfer, which leave in order at that rate. The pause follows a message, since a large state's first part is not slow. */
class Stream {
  private readonly waiting: Uint8Array[] = [];
  private readonly timer: Timer;
  private transfer = 0;
  private fastBytes = 0;

  constructor({ ring, clock }: PluginContext, fn: number) {
    this.timer = clock.timer(() => {
      const [next] = this.waiting;
      if (next === undefined) return;
      if (ring.synchronizing || !ring.multicast(fn, [next])) return this.timer.start(RETRY_MS);
      this.waiting.shift();
      const fast = Math.min(this.fastBytes, next.length);
      this.fastBytes -= fast;
      this.timer.start((CATCH_UP_MS * (next.length - fast)) / BALLAST_BYTES);
    });
  }

  /** `transfer` is the epoch or the ring. Receivers ignore the messages of an earlier one. */
  send(transfer: number, body: Uint8Array, isJoin: boolean): void {
    if (transfer !== this.transfer) {
      this.fastBytes = isJoin ? FIRST_PART_BYTES : 0;
      this.waiting.length = 0;
      this.timer.stop();
    }
    this.transfer = transfer;
    this.waiting.push(body);
    if (!this.timer.running) this.timer.start(0);
  }
}

/** Makes a small state as slow to transfer as a large one, which would cost too much CPU time. No other message is delayed. */
export function withSlowTransfers(plugin: Plugin): Plugin {
  return wrapEngine(plugin, (context, create) => {
    const { ring } = context;
    const streams = new Map<number, Stream>();
    const multicast: ServiceRing['multicast'] = (fn, parts, guarantee) => {
      if (fn !== DurableFn.PART && (fn !== Fn.CHUNK || ring.synchronizing)) return ring.multicast(fn, parts, guarantee);
      const body = concat(parts).slice();
      const chunk = fn === Fn.CHUNK ? Chunk.decode(body) : undefined;
      // Each joiner fetches its own copy, and each catch-up takes the same time, however many there are.
      const receiver = chunk === undefined ? doubleAt(body, EPOCH_BYTES) : (chunk.join?.piece?.node ?? 0);
      if (!streams.has(receiver)) streams.set(receiver, new Stream(context, fn));
      streams.get(receiver)!.send(chunk?.seq ?? doubleAt(body, 0), body, chunk?.join !== undefined);
      return true;
    };
    const isFetch = (fn: number): boolean => plugin.service.name === 'ckpt' && fn === Fn.CHUNK;
    const whenRoom = throttled(
      ring,
      context.clock,
      () => plugin.service.name === 'ckpt' && !ring.synchronizing && engine.isTransferring === true,
    );
    const slowRing = Object.create(ring, {
      multicast: { value: multicast },
      // Without unicasts, a joiner fetches the state through the ring.
      unicast: {
        value: (node: number, fn: number, body: Uint8Array) => !isFetch(fn) && ring.unicast?.(node, fn, body),
      },
      whenRoom: { value: whenRoom },
    }) as ServiceRing;
    const engine: ServiceEngine = create({ ...context, ring: slowRing });
    return engine;
  });
}

/** Requests that wait for a transfer are retried at each token. A real transfer slows the token down; here it would spin. */
export function throttleRetries(node: ChoraleNode, clock: Clock): void {
  const hub = node.hub as unknown as { room: Room };
  const isFrozen = (): boolean =>
    node.state === 'operational' && node.host.service('ckpt')!.engine.isTransferring === true;
  hub.room = Object.create(hub.room, { whenRoom: { value: throttled(hub.room, clock, isFrozen) } }) as Room;
}

function throttled(room: Room, clock: Clock, isFrozen: () => boolean): Room['whenRoom'] {
  return (listener) => {
    if (isFrozen()) clock.timer(() => room.whenRoom(listener)).start(RETRY_MS - (clock.now() % RETRY_MS));
    else room.whenRoom(listener);
  };
}
