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

/** How a gateway watches the others on its backbone ring. The token confirms them, so it probes one at each tick, and all only with news. */
export class GatewayWatch {
  readonly confirmed = new ConfirmedGateways();
  private announced = '';
  private changedAt = -Infinity;

  /** It has a summary for the members of its ring. */
  get isConnected(): boolean {
    return this.confirmed.members.some(({ isOfOwnRing }) => !isOfOwnRing);
  }

  /** @param peers those of the accepted `gateways` that are on the link; two runs of a node differ in their addresses */
  visited({ nodeIds, at }: TokenVisit, gateways: readonly Neighbour[], peers: readonly GatewayPeer[]): void {
    const addresses = new Set(peers.filter(({ nodeId }) => nodeIds.includes(nodeId)).map(({ address }) => address));
    this.confirmed.set(gateways.filter(({ last, address }) => last.probesInTurns && addresses.has(address)));
    this.confirmed.confirm(at - REPLY_AGE_MS);
  }

  /** Notes what the others must learn without waiting for their turn. */
  announces(facts: unknown, now: number): void {
    const text = JSON.stringify(facts);
    if (text !== this.announced) this.changedAt = now;
    this.announced = text;
  }

  mayWait(gateway: Neighbour, now: number): boolean {
    const { confirmed } = this;
    return confirmed.has(gateway) && now - confirmed.at < CONFIRMED_MS && gateway.informedAt >= this.changedAt;
  }
}
