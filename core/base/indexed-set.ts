/** A member of at most one `IndexedSet`. */
export interface Indexed {
  /** Its index in `members`, or -1. */
  indexInSet: number;
}

/**
 * An unordered set for members that come and go with each message. A `Set` or `Map` would allocate a new table after every few
 * deletions, and a long-lived one does so in the old space, where only a full garbage collection frees it.
 */
export class IndexedSet<T extends Indexed> {
  /** Do not add or delete during an iteration. */
  readonly members: T[] = [];

  /** Returns false if it was a member already. */
  add(member: T): boolean {
    if (member.indexInSet >= 0) return false;
    member.indexInSet = this.members.push(member) - 1;
    return true;
  }

  /** Returns false if it was no member. */
  delete(member: T): boolean {
    const { indexInSet } = member;
    if (indexInSet < 0) return false;
    const last = this.members.pop()!;
    if (last !== member) (this.members[indexInSet] = last).indexInSet = indexInSet;
    member.indexInSet = -1;
    return true;
  }
}
