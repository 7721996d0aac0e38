import type { ClusterConfig } from '../model.js';
import type { Fault } from './faults.js';

/** Bounds the search for a partition. Beyond it, the votes are taken to divide in any way. */
const MAX_SUMS = 1024;

/** The settings with which both sides of a partition can be quorate. */
export function quorumFaults(config: ClusterConfig): Fault[] {
  const { quorum, nodes, entries } = config;
  if (quorum.provider === 'none') return [];
  const faults: Fault[] = [];
  const report = (severity: Fault['severity'], key: string, text: string): void =>
    void faults.push({ severity, source: `quorum.${key}`, text: `quorum.${key} ${text}` });
  const written = (key: string) => entries.find(({ path }) => path === `quorum.${key}`)?.value;
  const voters = nodes.map(({ votes }) => votes).filter((votes) => votes > 0);
  const twoQuorums = 'so both sides of a partition can be quorate';

  if (quorum.twoNode && voters.length > 2)
    report('hazard', 'two_node', `is set for ${voters.length} voting nodes, ${twoQuorums}: remove it`);
  if (!quorum.twoNode && nodes.length > 1 && written('expected_votes')) {
    const { expectedVotes, tieBreaker, device } = quorum;
    const votes = [...voters, device.votes ?? 0];
    const total = votes.reduce((sum, one) => sum + one);
    const majority = Math.floor(expectedVotes / 2) + 1;
    const least = tieBreaker.kind === 'none' ? majority : Math.ceil(expectedVotes / 2);
    if (hasSumBetween(votes, least, total - majority))
      report(
        'hazard',
        'expected_votes',
        `is ${expectedVotes} of ${total} votes, ${twoQuorums}: remove it, or set it to ${total}`,
      );
  }
  if (quorum.provider !== 'corosync_votequorum') return faults;
  if (written('device.model') === 'net' && written('device.net.algorithm') === 'test')
    report('hazard', 'device.net.algorithm', `"test" votes for every node, ${twoQuorums}: use ffsplit`);
  // These are sound with fencing at startup, which may be Pacemaker's.
  if ((quorum.twoNode || quorum.lastManStanding) && !quorum.waitForAll) {
    const text = 'without wait_for_all lets nodes that start in a partition form a second quorum';
    report(
      'warning',
      quorum.twoNode ? 'two_node' : 'last_man_standing',
      `${text}: set "wait_for_all: 1", unless they fence the others first`,
    );
  }
  return faults;
}

function hasSumBetween(votes: readonly number[], min: number, max: number): boolean {
  if (min > max) return false;
  const sums = new Set([0]);
  for (const one of votes) {
    for (const sum of [...sums]) if (sum + one <= max) sums.add(sum + one);
    if (sums.size > MAX_SUMS) return true;
  }
  return [...sums].some((sum) => sum >= min);
}
