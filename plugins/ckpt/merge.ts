import { speaksFor, type Branch } from 'chorale/sdk/engine';
import { sameCheckpoint } from './attributes.js';
import type { Checkpoint, Open } from './checkpoint.js';
import type { Section } from './section.js';
import { CheckpointSpace } from './space.js';

/** Sections created only in other partitions. They are added to the kept content once the new ring id is known. */
export interface United {
  readonly checkpoint: Checkpoint;
  readonly sections: readonly Section[];
}

/** The merged space, and the outcome for the contents that were not kept. */
export interface MergedSpace {
  readonly space: CheckpointSpace;
  /** The open handles whose content was replaced by that of another partition. */
  readonly replaced: readonly Open[];
  readonly united: readonly United[];
}

/** One branch's copy of a checkpoint. */
interface Version {
  readonly branch: number;
  /** Since when the branch's state has belonged to a quorate ring. */
  readonly since: number;
  readonly checkpoint: Checkpoint;
  readonly isEmpty: boolean;
}

/** All versions of one checkpoint, or of several that are merged into one. */
interface Group {
  readonly versions: Version[];
  /** The version whose content is kept. */
  best: Version;
}

/**
 * Merges the spaces of several partitions. Of a checkpoint's versions, the content of the first branch is kept,
 * unless another version descends from it: a partition that changed nothing undoes nothing. Checkpoints created
 * independently under one name are merged if their attributes match; otherwise one keeps the name, and the others are unlinked and
 * remain usable through their open handles. Open handles of all partitions are kept; the branch of an owner's node is authoritative
 * for that owner. It yields between its steps, and does not modify the branches.
 */
export function* mergeSpaces(branches: readonly Branch<CheckpointSpace>[]): Generator<void, MergedSpace> {
  const space = new CheckpointSpace();
  space.lastStamp = Math.max(...branches.map(({ state }) => state.lastStamp));
  const replaced: Open[] = [];
  const united: United[] = [];
  for (const { versions, best } of byName(yield* groupsOf(branches))) {
    yield;
    const kept = best.checkpoint;
    const sections = sectionsCreatedElsewhere(kept, versions);
    if (sections.length > 0) united.push({ checkpoint: kept, sections });
    kept.unlinked = isUnlinked(versions);
    for (const { checkpoint } of versions) {
      kept.active ??= checkpoint.active;
      kept.generated = Math.max(kept.generated, checkpoint.generated);
    }
    const { opens } = kept;
    kept.opens = new Map();
    space.add(kept);
    for (const { branch, checkpoint } of versions) {
      const isSame = checkpoint.id === kept.id && checkpoint.history.isSame(kept.history);
      if (checkpoint.id === kept.id && !kept.history.includes(checkpoint.history))
        kept.history.replaces(checkpoint.history);
      for (const [key, open] of checkpoint === kept ? opens : checkpoint.opens) {
        if (!speaksFor(branches[branch]!, open.owner, branches)) continue;
        space.addOpen(kept, key, open);
        if (!isSame) replaced.push(open);
      }
    }
  }
  for (const branch of branches) {
    for (const { owner, transfer, parts } of branch.state.transfers.values()) {
      if (speaksFor(branch, owner, branches)) for (const part of parts) space.transfers.part(owner, transfer, part);
    }
  }
  for (const checkpoint of [...space.checkpoints.values()]) {
    if (checkpoint.opens.size > 0) continue;
    // A checkpoint closed in all partitions is deleted as at its last close; otherwise its retention timer continues.
    if (checkpoint.unlinked || checkpoint.retentionDuration === 0n) space.closed(checkpoint);
  }
  return { space, replaced, united };
}

/** Groups copies of the checkpoints of all branches by id. */
function* groupsOf(branches: readonly Branch<CheckpointSpace>[]): Generator<void, Group[]> {
  // This is close to the order that `byName` needs, and sorting plain strings is faster.
  const ids = [...new Set(branches.flatMap(({ state }) => [...state.checkpoints.keys()]))].sort();
  const groups: Group[] = [];
  for (const id of ids) {
    yield;
    const versions = branches.flatMap(({ state, since = Infinity }, branch) => {
      const checkpoint = state.checkpoints.get(id)?.copy();
      return checkpoint ? [{ branch, since, checkpoint, isEmpty: checkpoint.history.last === undefined }] : [];
    });
    groups.push({ versions, best: bestOf(versions) });
  }
  return groups;
}

/** The sections that other versions have and the kept one never had. */
function sectionsCreatedElsewhere(kept: Checkpoint, versions: readonly Version[]): Section[] {
  const found = new Map<string, Section>();
  for (const { checkpoint } of versions) {
    const isSameInstance = checkpoint.id === kept.id;
    if (checkpoint === kept || (isSameInstance && kept.history.includes(checkpoint.history))) continue;
    const shared = isSameInstance ? kept.history.shared(checkpoint.history) : -1;
    for (const section of checkpoint.sections.values()) {
      if (section.made > shared && !kept.sections.has(section.id) && !found.has(section.id))
        found.set(section.id, section);
    }
  }
  return [...found.values()];
}

/** Resolves name conflicts: one group keeps the name, and the others are merged into it or unlinked. */
function byName(groups: Group[]): Group[] {
  const named = new Map<string, Group>();
  return groups
    .sort((a, b) => compare(a.best, b.best))
    .filter((group) => {
      const { versions, best } = group;
      if (isUnlinked(versions)) return true;
      const first = named.get(best.checkpoint.name);
      if (first === undefined) {
        named.set(best.checkpoint.name, group);
        return true;
      }
      if (!sameCheckpoint(first.best.checkpoint.attributes, best.checkpoint.attributes)) {
        for (const { checkpoint } of versions) checkpoint.unlinked = true;
        return true;
      }
      first.versions.push(...versions);
      first.best = bestOf(first.versions);
      return false;
    });
}

function isUnlinked(versions: readonly Version[]): boolean {
  return versions.some(({ checkpoint }) => checkpoint.unlinked);
}

/** The first version, by `compare`, that no other version descends from. */
function bestOf(versions: readonly Version[]): Version {
  let best: Version | undefined;
  for (const one of versions) {
    if (best !== undefined && compare(one, best) > 0) continue;
    if (!versions.some((other) => isNewer(other, one))) best = one;
  }
  return best!;
}

/** Whether the first content descends from the second and differs from it. */
function isNewer({ checkpoint: one }: Version, { checkpoint: other }: Version): boolean {
  if (one === other || (one.id !== other.id && other.history.last !== undefined)) return false;
  return !one.history.isSame(other.history) && one.history.includes(other.history);
}

/** Non-empty versions first, then the branch with the older state (restarted nodes have lost theirs), then branch order. */
function compare(a: Version, b: Version): number {
  return (
    Number(a.isEmpty) - Number(b.isEmpty) ||
    (a.since === b.since ? 0 : a.since - b.since) ||
    a.branch - b.branch ||
    (a.checkpoint.id < b.checkpoint.id ? -1 : Number(a.checkpoint.id > b.checkpoint.id))
  );
}
