import { ConfirmedGateways } from './confirmed-gateways.js';
import type { GatewayPeer } from './findings.js';
import type { Neighbour } from './neighbour.js';

/** The token confirms the gateways for this long. A stalled backbone thus makes a gateway probe all others at each tick. */
const CONFIRMED_MS = 3000;
/** A reply is this old on average if a gateway is probed at each tick. The token must not make a lost ring count for longer. */
const REPLY_AGE_MS = 500;

/** The members of a gateway's backbone ring that it reaches directly, and the token's last visit. */
export interface TokenVisit {
  readonly nodeIds: readonly number[];
  readonly at: number;
}

/** The content of a gateway's announcements. */
export interface Announced {
  readonly nodeId: number;
  readonly reached: readonly number[];
  readonly rotationMs: number;
  /** Any change of these is news. */
  readonly facts: unknown;
}

/** How a gateway watches the others on its backbone ring. The token confirms them, so it probes one at each tick, and all only with news. */
export class GatewayWatch {
  readonly confirmed = new ConfirmedGateways();
  private tokenAt = -Infinity;
  private announced: Omit<Announced, 'nodeId'> = { reached: [], rotationMs: 0, facts: '' };
  private changedAt = -Infinity;

  /** It has a summary for the members of its ring. */
  get isConnected(): boolean {
    return this.confirmed.members.some(({ isOfOwnRing }) => !isOfOwnRing);
  }

  /** @param peers those of the accepted `gateways` that are on the link; two runs of a node differ in their addresses */
  visited({ nodeIds, at }: TokenVisit, gateways: readonly Neighbour[], peers: readonly GatewayPeer[]): void {
    const addresses = new Set(peers.filter(({ nodeId }) => nodeIds.includes(nodeId)).map(({ address }) => address));
    this.confirmed.set(gateways.filter(({ address }) => addresses.has(address)));
    this.tokenAt = at - REPLY_AGE_MS;
    this.confirmed.confirm(this.tokenAt);
  }

  /** A summary stays fresh while the token is late. All members would otherwise probe all gateways, just when the hosts are busiest. */
  confirmByReplies(): void {
    const { confirmed } = this;
    if (confirmed.members.length > 0) confirmed.confirm(Math.min(...confirmed.members.map((one) => one.repliedAt)));
  }

  /**
   * Notes what the others must learn without waiting for their turn. That costs a probe of each, so it leaves out what they learn
   * anyway: only the longest rotation counts, and a pair of gateways is connected if either says so.
   */
  announces({ nodeId, reached, rotationMs, facts }: Announced, othersRotationMs: number, now: number): void {
    const last = this.announced;
    this.announced = { reached, rotationMs, facts: JSON.stringify(facts) };
    const [before, after] = [new Set(last.reached), new Set(reached)];
    const isNews =
      this.announced.facts !== last.facts ||
      rotationMs > Math.max(last.rotationMs, othersRotationMs) ||
      last.reached.some((other) => !after.has(other)) ||
      reached.some((other) => other < nodeId && !before.has(other));
    if (isNews) this.changedAt = now;
  }

  mayWait(gateway: Neighbour, now: number): boolean {
    const isFresh = now - this.tokenAt < CONFIRMED_MS;
    return this.confirmed.has(gateway) && isFresh && gateway.informedAt >= this.changedAt;
  }
}
