import type { Branch } from 'chorale/sdk/engine';
import type { Case, DomainState } from './state.js';

/** The startup fencing that a domain leaves undone when it loses a merge. */
export function unfinishedStartup(loser: DomainState, members: readonly number[]): [nodeId: number, Case][] {
  if (!loser.isProvisional) return [];
  return loser.cases.filter(([nodeId, { reason }]) => reason === 'startup' && !members.includes(nodeId));
}

/**
 * The winner of a merge takes over the startup fencing of a provisional domain, for the nodes that are still absent. Its own state may
 * be older than their last work, so its records of them prove nothing.
 */
export function inheritStartup(winner: Branch<DomainState>, loser: DomainState, members: readonly number[]): void {
  const { records } = winner.state;
  for (const [nodeId, startup] of unfinishedStartup(loser, members)) {
    const own = records.get(nodeId);
    if (own?.case !== undefined) {
      // An open case keeps its progress, and its rules for a node that returns.
      own.case = { ...own.case, reason: 'startup', before: startup.before };
    } else if (own?.state === 'member') {
      // Without quorum, it has stopped its work like the winner's other members.
      records.set(nodeId, {
        ...own,
        state: 'victim',
        case: { ...startup, ...(!winner.quorate && { isFromOutage: true }) },
      });
    } else records.set(nodeId, loser.records.get(nodeId)!);
  }
}
