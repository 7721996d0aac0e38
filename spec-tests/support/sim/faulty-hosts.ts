import { minLatencyMs } from '../../../core/sdk/testing/network.js';
import type { LeaseRelay } from '../../../core/totem/net/lease-relay.js';
import { VirtualHosts } from '../../../core/sdk/testing/virtual-hosts.js';
import type { LeaseMessage } from '../../../core/totem/failure/lease-agent.js';
import { PacketType } from './faulty-conditions.js';
import type { FaultyNetwork } from './faulty-network.js';

const TYPES = { request: PacketType.LEASE_REQUEST, grant: PacketType.LEASE_GRANT, fin: PacketType.TCP };
/** The size of such a packet, for faults that depend on size. */
const BYTES = 64;

/** Hosts with several links, relays, firewalls and false reports. */
export class FaultyHosts extends VirtualHosts {
  /** Of the nodes whose transport has a relay. */
  readonly relays = new Map<number, LeaseRelay>();

  /**
   * @param networks one for each link; a packet takes the fastest
   * @param mute hosts whose firewalls drop lease packets
   */
  constructor(networks: readonly FaultyNetwork[], nodeIds: readonly number[], mute: readonly number[] = []) {
    super(networks[0]!.scheduler, nodeIds, (from, to, kind) => {
      if (kind !== 'fin' && mute.includes(to)) return Infinity;
      let delayMs = Infinity;
      for (const { conditions, traits } of networks) {
        const fate = conditions.fateOf(from, to, TYPES[kind], BYTES);
        if (fate.lost === '')
          delayMs = Math.min(delayMs, minLatencyMs(traits, from, to) + fate.delayMs + fate.overtakenMs);
      }
      return delayMs;
    });
  }

  /** Node `to` gets a report that the process of `about` has ended, whether or not it has. */
  lie(to: number, about: number): void {
    this.lives.get(to)?.ended(this.nodeIds[about]!);
  }

  protected override arrived(node: number, message: LeaseMessage, isDirect: boolean): void {
    if (this.relays.get(node)?.arrived(message, isDirect)) super.send(node, message);
  }

  protected override send(node: number, message: LeaseMessage): void {
    const via = this.relays.get(node)?.sending(message);
    super.send(node, message);
    if (via !== undefined) super.send(node, message, via);
  }
}
