import type { Neighbour } from './neighbour.js';

/**
 * Gateways that one piece of evidence shows to be alive, such as a token that has passed them all. A node probes them only in turns,
 * so its cost does not grow with their number. One that drops out keeps the time of its last confirmation.
 */
export class ConfirmedGateways {
  members: readonly Neighbour[] = [];
  private confirmation = { at: -Infinity };
  private turn = 0;

  get at(): number {
    return this.confirmation.at;
  }

  has(neighbour: Neighbour): boolean {
    return neighbour.confirmation === this.confirmation;
  }

  set(members: readonly Neighbour[]): void {
    if (members.length === this.members.length && members.every((one) => this.has(one))) return;
    this.confirmation = { at: this.at };
    for (const one of members) one.confirmation = this.confirmation;
    // The member that has waited longest is next, so that no series of changes can leave one out.
    this.members = members.toSorted((a, b) => a.repliedAt - b.repliedAt);
    this.turn = 0;
  }

  confirm(at: number): void {
    this.confirmation.at = Math.max(this.at, at);
  }

  next(): Neighbour | undefined {
    return this.members[this.turn++ % this.members.length];
  }
}
