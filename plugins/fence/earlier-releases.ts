import type { Branch } from 'chorale/sdk/engine';
import type { LastRing } from './messages.proto.js';
import type { FenceRules } from './rules.js';
import type { Case, DomainState } from './state.js';

/** One such announcement keeps the nodes of generation 2 from repeating startup fencing by their stored rings. */
export const CURRENT_RING: LastRing = { isCurrent: true };

/** The merge of a ring without `memberLists`. Returns the nodes whose startup fencing is lost. */
export function mergeStartup(
  [winner, ...losers]: readonly Branch<DomainState>[],
  members: readonly number[],
  rules: FenceRules,
): number[] {
  if (!rules.has('inheritsStartup'))
    return losers.flatMap(({ state }) => unfinishedStartup(state, members).map(([nodeId]) => nodeId));
  for (const { state } of losers)
    if (!rules.has('dropsRepeatedStartup') || state.wasOutdated !== true) inheritStartup(winner!, state, members);
  return [];
}

/** The startup fencing that a domain leaves undone when it loses a merge. */
function unfinishedStartup(loser: DomainState, members: readonly number[]): [nodeId: number, Case][] {
  if (!loser.isProvisional) return [];
  return loser.cases.filter(([nodeId, { reason }]) => reason === 'startup' && !members.includes(nodeId));
}

/**
 * The winner of a merge takes over the startup fencing of a provisional domain, for the nodes that are still absent. Its own state may
 * be older than their last work, so its records of them prove nothing.
 */
function inheritStartup(winner: Branch<DomainState>, loser: DomainState, members: readonly number[]): void {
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
