import { withName } from '../../base/node-list.js';
import { MCAST_HEADER_BYTES } from '../wire/mcast.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';

/** It takes at least this many visits to show that retransmissions fail and are not merely late. */
const MIN_VISITS = 10;
/** A frame within this many bytes of the maximum size rules out an MTU problem. */
const FULL_SIZE_MARGIN = 100;
/** A stall of this duration is reported in the node's status. */
const NOTICEABLE_MS = 1000;

/** Detects that a member fails to receive retransmissions, and diagnoses the cause. */
export class ReceiveStall {
  private visits = 0;
  private since = 0;
  /** The member that lacks messages (the token's aru_addr). */
  private who = 0;
  /** The diagnosis from when this node left the ring, kept until it receives again. */
  private left = '';

  constructor(private readonly ring: RingState) {}

  reset(): void {
    this.visits = 0;
  }

  /** Records a token visit. `stuck` means that node `who` lacks messages and its aru has not advanced since the last visit. */
  visit(who: number, stuck: boolean): void {
    const { ring } = this;
    this.who = who;
    if (stuck && this.visits++ > 0) return;
    this.since = ring.statistics.lastTokenAt;
    if (stuck) return;
    this.visits = 0;
    ring.longestReceived = 0;
  }

  /** Whether the stall has lasted `fail_recv_const` visits, as in Corosync, or longer than the consensus timeout. */
  get hasTimedOut(): boolean {
    return this.hasLasted(1);
  }

  /** The member whose stall is more than half way to its timeout, or 0. */
  get failingNode(): number {
    return this.hasLasted(0.5) ? this.who : 0;
  }

  /** This node leaves the ring because of the stall. Returns the diagnosis. */
  leave(order: RingOrder): string {
    return (this.left = this.describe(order));
  }

  /** A full-size frame has arrived, or a ring with other members is operational. */
  over(): void {
    this.left = '';
  }

  /** The current diagnosis, for the node's status; undefined if there is no stall. */
  get trouble(): string | undefined {
    const { ring, visits, since, left } = this;
    const isStuck = visits > MIN_VISITS && ring.clock.now() - since > NOTICEABLE_MS;
    if (ring.phase !== 'operational' || !isStuck) return left || undefined;
    if (this.who === ring.nodeId) return this.describe(ring.order);
    return `node ${withName(this.who, ring.logger)} does not receive retransmitted messages: see the log and the status of that node`;
  }

  private hasLasted(share: number): boolean {
    const { visits, since, ring } = this;
    const { failRecvConst, consensusMs } = ring.parameters;
    const lastedMs = ring.statistics.lastTokenAt - since;
    return visits > share * failRecvConst || (visits > share * MIN_VISITS && lastedMs > share * consensusMs);
  }

  private describe(order: RingOrder): string {
    const { ring } = this;
    const longest = ring.payloadBytes + MCAST_HEADER_BYTES;
    const missing = `messages from ${order.aru + 1} onward on ring ${ring.ringText} do not arrive despite retransmissions`;
    if (ring.longestReceived > longest - FULL_SIZE_MARGIN) {
      return `${missing}: check for packet loss or a full receive buffer on this node`;
    }
    const heard =
      ring.longestReceived > 0 ? `frames of up to ${ring.longestReceived} bytes arrive` : 'no message arrives';
    return (
      `${missing}: ${heard}, longer ones (up to ${longest} bytes) do not. Set the same MTU on the whole path between the ` +
      `nodes and let ICMP and fragments through (ping -M do -s ${longest} tests the path), or lower totem.netmtu on all nodes`
    );
  }
}
