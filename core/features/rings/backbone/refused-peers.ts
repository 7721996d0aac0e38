import { printable } from '../../../base/printable.js';
import type { Heard } from './datagram.js';
import type { Refusal } from './identity.js';

/** Anybody can send these datagrams, so their number and text are limited. */
const MAX_SENDERS = 32;
const MAX_NAME = 32;
const FORGET_MS = 20_000;
const ANSWER_MS = 1000;

const OTHER_KEY: Refusal = {
  cause: 'key',
  text: 'it has another key: copy the file of rings.keyfile to every node of every ring',
};

/** A node that is not let onto the backbone, or that does not let this one. */
export interface RefusedPeer extends Refusal {
  readonly nodeId: number;
  readonly ring: string;
  readonly address: string;
}

/** The senders of announcements that no key of this node authenticates. They are only named, and affect nothing. */
export class UnauthenticatedSenders {
  private readonly byAddress = new Map<string, { peer: RefusedPeer; heardAt: number; answeredAt: number }>();

  /** Returns whether the sender may be answered now. */
  heard({ nodeId, ring }: Heard, address: string, wantsAnswer: boolean, now: number): boolean {
    const known = this.byAddress.get(address);
    if (known === undefined && this.byAddress.size >= MAX_SENDERS) return false;
    const answeredAt = known?.answeredAt ?? -Infinity;
    const answers = wantsAnswer && now - answeredAt >= ANSWER_MS;
    const peer = { ...OTHER_KEY, nodeId, ring: printable(ring.name.slice(0, MAX_NAME)), address };
    this.byAddress.set(address, { peer, heardAt: now, answeredAt: answers ? now : answeredAt });
    return answers;
  }

  /** The address has replied with the right key. */
  forget(address: string): void {
    this.byAddress.delete(address);
  }

  list(now: number): RefusedPeer[] {
    for (const [address, { heardAt }] of this.byAddress) if (now - heardAt > FORGET_MS) this.forget(address);
    return [...this.byAddress.values()].map(({ peer }) => peer);
  }
}

/** One line for peers that have the same ring and reason. */
export function refusalText(peers: readonly RefusedPeer[]): string {
  const { ring, cause, text } = peers[0]!;
  const nodes = peers.map(({ nodeId, address }) => `${nodeId} at ${address}`).join(', ');
  return printable(
    `node ${nodes} of ring "${ring}" ${cause === 'refused by peer' ? 'refuses this node' : 'is refused'}: ${text}`,
  );
}
