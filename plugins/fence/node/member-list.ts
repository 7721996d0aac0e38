import type { Domain } from '../domain/domain.js';
import type { ListEntry, Report } from '../domain/reports.js';
import type { NodeRecord } from '../domain/state.js';

/** The nodes that may have work, as this node knows them. It is apart from the replicated state, which a merge can replace by an older one. */
export class MemberList {
  private readonly entries = new Map<number, ListEntry>();

  has(nodeId: number): boolean {
    return this.entries.get(nodeId)?.state === 'member';
  }

  get hasFencedByAgent(): boolean {
    return [...this.entries.values()].some(({ state, lastFence }) => state === 'fenced' && lastFence?.how === 'agent');
  }

  absentFrom({ members }: Domain): Report['entries'] {
    return [...this.entries].filter(([nodeId]) => !members.includes(nodeId));
  }

  /** Takes what the ring knows for certain. `isComplete`: the list lacks no absent member, so those can only be removed. */
  update(domain: Domain, isComplete: boolean): void {
    for (const [nodeId, record] of domain.state.records) {
      const entry = entryOf(record);
      // The record forgets the run that has left.
      if (entry.state === 'outside') entry.run ||= this.entries.get(nodeId)?.run ?? 0;
      const isPresent = domain.members.includes(nodeId);
      if (isComplete && !isPresent && entry.state === 'member' && !entry.isFromMixedRing) continue;
      if (domain.isComplete || domain.fencedHere.has(nodeId) || (isPresent && entry.state !== 'fenced'))
        this.entries.set(nodeId, entry);
    }
  }
}

function entryOf({ case: one, ...record }: NodeRecord): ListEntry {
  return one === undefined ? record : { ...record, state: one.reason === 'requested' ? one.before : 'member' };
}
