import type { Clock } from '../../../../../core/base/clock.js';
import {
  Discovery,
  type DiscoveryBindings,
  type DiscoverySettings,
} from '../../../../../core/features/rings/backbone/discovery.js';
import { identityOf, type RingDescription } from '../../../../../core/features/rings/backbone/identity.js';
import { sodiumCipher } from '../../../../../core/platform/sodium-cipher.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../../../core/sdk/testing/scheduler.js';
import { VirtualClock } from '../../../../../core/sdk/testing/virtual-clock.js';

export const keyOf = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);

export type RingOptions = Partial<Omit<RingDescription, 'name' | 'nodes'> & Pick<DiscoverySettings, 'keys' | 'seeds'>>;

export function settingsOf(
  name: string,
  nodeIds: readonly number[],
  nodeId: number,
  addressOf: (nodeId: number) => string,
  options: RingOptions = {},
): DiscoverySettings {
  const nodes = nodeIds.map((id) => ({ nodeId: id, ring0Address: addressOf(id) }));
  const ring = { clusterName: 'test', name, wide: ['wide*'], nodes, satelliteIds: [], rings: [], ...options };
  const { keys = [keyOf(1)], seeds = [] } = options;
  return { nodeId, ring: identityOf(sodiumCipher, ring), keys, seeds, members: nodeIds.map(addressOf) };
}

/** Carries announcements between addresses, in virtual time. */
export class AnnouncementNetwork {
  hasMulticast = true;
  /** Undefined loses the datagram. */
  delayMs: (from: string, to: string) => number | undefined = () => 1;
  onSend: (bytes: Uint8Array, from: string, to: string) => void = () => undefined;
  /** Called for each datagram that a host sends or receives. */
  onPacket: (address: string, bytes: Uint8Array) => void = () => undefined;
  readonly receivers = new Map<string, Discovery>();
  /** The addresses that have left the multicast group. */
  private readonly left = new Set<string>();
  private readonly random = new Random(1, 'announcements');

  constructor(readonly scheduler = new Scheduler()) {}

  bindingsOf(address: string, clock: Clock): Omit<DiscoveryBindings, 'found'> {
    this.left.delete(address);
    return {
      clock,
      entropy: this.random,
      cipher: sodiumCipher,
      multicast: (bytes) => {
        if (!this.hasMulticast) return;
        this.onPacket(address, bytes);
        for (const to of this.receivers.keys()) if (!this.left.has(to)) this.send(bytes, address, to);
      },
      hearMulticast: (isWanted) => void (isWanted ? this.left.delete(address) : this.left.add(address)),
      unicast: (bytes, to) => {
        this.onPacket(address, bytes);
        this.send(bytes, address, to);
      },
    };
  }

  /** Starts discovery on each node of a ring. Node 3 of the host `a` has the address `a3`. */
  ring(name: string, nodeIds: readonly number[], options: RingOptions = {}, host = name): Discovery[] {
    return nodeIds.map((nodeId) =>
      this.start(
        `${host}${nodeId}`,
        settingsOf(name, nodeIds, nodeId, (id) => `${host}${id}`, options),
      ),
    );
  }

  start(address: string, settings: DiscoverySettings): Discovery {
    this.stop(address);
    const discovery = new Discovery(settings, {
      ...this.bindingsOf(address, new VirtualClock(this.scheduler, 1)),
      found: () => undefined,
    });
    this.receivers.set(address, discovery);
    return discovery;
  }

  stop(address: string): void {
    this.receivers.get(address)?.stop();
    this.receivers.delete(address);
  }

  send(bytes: Uint8Array, from: string, to: string): void {
    this.onSend(bytes, from, to);
    const delayMs = this.delayMs(from, to);
    if (delayMs === undefined) return;
    this.onPacket(to, bytes);
    this.scheduler.call(this.scheduler.now + delayMs, () => this.receivers.get(to)?.receive(bytes, from));
  }

  run(seconds: number): void {
    this.scheduler.runUntil(this.scheduler.now + 1000 * seconds);
  }
}
