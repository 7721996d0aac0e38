import type { SenderVersion } from '../messages.proto.js';

/** The stopped engines that a vector remembers. Half as many are compared, because two sides forget at different times. */
const MAX_STOPPED = 128;

type Entry = { -readonly [Field in keyof SenderVersion]: SenderVersion[Field] };

/**
 * Counts the operations of each engine that a state has applied. They are applied in their sender's order, so the counts show whether
 * one state has all changes of another.
 */
export class VersionVector {
  /** The latest change first, as of the last activation. */
  private entries: Entry[] = [];
  /** The participants' entries, by node. */
  private readonly current = new Map<number, Entry>();
  private ringSeq = 0;

  get versions(): SenderVersion[] {
    return this.entries.filter(({ applied }) => applied > 0).sort(latestFirst);
  }

  /** `isAnswered`: the reply is not held back, so a program may rely on the change. */
  count(node: number, isChange: boolean, isAnswered: boolean): void {
    const entry = this.current.get(node)!;
    entry.applied++;
    if (!isChange) return;
    entry.changed = entry.applied;
    entry.ringSeq = this.ringSeq;
    if (isAnswered) entry.answered = entry.applied;
  }

  /** The replies that were held back are sent. */
  allAnswered(): void {
    for (const entry of this.entries) entry.answered = entry.changed;
  }

  /** Begins a ring with the maximum of the members' vectors. */
  replace(
    versions: readonly SenderVersion[],
    participants: ReadonlyMap<number, { readonly run: number }>,
    ringSeq: number,
  ): void {
    const unused = [...participants].map(([node, { run }]) => ({ ...NO_CHANGE, node, run, applied: 0 }));
    const all = maximumOf([...versions, ...unused]);
    const isCurrent = ({ node, run }: Entry): boolean => participants.get(node)?.run === run;
    let stopped = 0;
    this.entries = all.filter((entry) => isCurrent(entry) || stopped++ < MAX_STOPPED);
    this.current.clear();
    for (const entry of all.filter(isCurrent)) this.current.set(entry.node, entry);
    this.ringSeq = ringSeq;
  }
}

const NO_CHANGE = { changed: 0, answered: 0, ringSeq: 0 };

/** Of a discarded state. Its counts stay, so that no later operation gets the number of a discarded one. */
export function withoutChanges(version: SenderVersion): SenderVersion {
  return { ...version, ...NO_CHANGE };
}

/** Stands for the changes in a state that came from an engine without `requireQuorum`, which does not count them. */
export function unknownChanges(representative: number, ringSeq: number): SenderVersion {
  return { node: representative, run: 0, applied: ringSeq, changed: ringSeq, answered: ringSeq, ringSeq };
}

/** Whether the first state has every change of the second that a program may rely on. */
export function includes(one: readonly SenderVersion[], other: readonly SenderVersion[]): boolean {
  const applied = new Map(maximumOf(one).map((version) => [keyOf(version), version.applied]));
  return maximumOf(other)
    .slice(0, MAX_STOPPED / 2)
    .every((version) => version.answered <= (applied.get(keyOf(version)) ?? 0));
}

function maximumOf(versions: readonly SenderVersion[]): Entry[] {
  const entries = new Map<string, Entry>();
  for (const version of versions) {
    const entry = entries.get(keyOf(version)) ?? { ...version };
    for (const field of ['applied', 'changed', 'answered', 'ringSeq'] as const)
      entry[field] = Math.max(entry[field], version[field]);
    entries.set(keyOf(version), entry);
  }
  return [...entries.values()].sort(latestFirst);
}

function latestFirst(a: SenderVersion, b: SenderVersion): number {
  return b.ringSeq - a.ringSeq || a.node - b.node || a.run - b.run;
}

/** Unknown changes of one ring imply nothing about those of another. */
function keyOf({ node, run, applied }: SenderVersion): string {
  return run === 0 ? `${node}/${applied}` : `${node}.${run}`;
}
