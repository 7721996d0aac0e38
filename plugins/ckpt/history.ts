/** The changes made in one ring: the content's total change count at its end, and the node that made the last. */
export interface Change {
  readonly ring: string;
  readonly count: number;
  readonly node: number;
}

/** Rings remembered. A partition that was separated for more rings counts as having changed the content too. */
const MAX_RINGS = 16;

/**
 * A checkpoint's change history, with enough detail for a merge to decide whether one content descends from another or they have
 * diverged. All members of a ring (and of its transitional configuration) apply changes in the same order, so a ring and a count
 * identify a content.
 */
export class History {
  /** @param changes the last one describes the current content */
  constructor(readonly changes: Change[] = []) {}

  get last(): Change | undefined {
    return this.changes.at(-1);
  }

  /** Records a change made in `ring` by a client of `node`. */
  changed(ring: string, node: number): void {
    const { changes, last } = this;
    const change = { ring, count: (last?.count ?? 0) + 1, node };
    if (last?.ring === ring) changes[changes.length - 1] = change;
    else this.add(change);
  }

  add(change: Change): void {
    this.changes.push(change);
    if (this.changes.length > MAX_RINGS) this.changes.shift();
  }

  isSame({ last }: History): boolean {
    const mine = this.last;
    return mine?.ring === last?.ring && mine?.count === last?.count && mine?.node === last?.node;
  }

  /** Whether this content equals the other one or descends from it. */
  includes({ last }: History): boolean {
    if (last === undefined) return true;
    const mine = this.changes.find(({ ring }) => ring === last.ring);
    return mine !== undefined && (mine.count > last.count || (mine.count === last.count && mine.node === last.node));
  }

  /** The number of changes common to both contents, according to the remembered rings. */
  shared(other: History): number {
    const counts = this.changes.flatMap(({ ring, count }) => {
      const there = other.changes.find((change) => change.ring === ring);
      return there === undefined ? [] : [Math.min(count, there.count)];
    });
    return Math.max(0, ...counts);
  }

  /** Records that this content supersedes the other, so that remaining copies of the other count as older. */
  replaces({ last }: History): void {
    const mine = this.changes.pop();
    if (mine === undefined || last === undefined) return;
    if (last.ring !== mine.ring) this.add(last);
    this.add(mine);
  }
}
