import { overlapOf, voterCountOf } from '../../../base/quorum-overlap.js';
import type { Voting } from '../../../base/voting.js';
import { configuredVoting } from '../../../services/votequorum/voting.js';
import type { ClusterConfig } from '../model.js';
import type { Fault } from './faults.js';

const TWO_QUORUMS = 'both sides of a partition can be quorate';

/** The quorum rule of a configuration; undefined without a provider. */
export function votingIn({ quorum, entries }: ClusterConfig): Voting | undefined {
  if (quorum.provider === 'none') return undefined;
  const values = new Map(entries.map(({ path, value }) => [path, value]));
  const keys = (prefix: string): string[] => [...values.keys()].filter((key) => key.startsWith(prefix));
  return configuredVoting({ get: (key) => values.get(key), keys });
}

/** The settings with which both sides of a partition can be quorate. */
export function quorumFaults(config: ClusterConfig): Fault[] {
  const voting = votingIn(config);
  const overlap = voting && overlapOf(voting);
  if (voting === undefined || overlap === undefined) return [];
  const hazards = hazardsOf(config, voting);
  if (hazards.length > 0) return hazards;
  const { setting, cause, remedy } = overlap;
  if (setting !== 'two_node') {
    const exception = voterCountOf(voting) === 2 ? ', unless the two nodes fence each other by power' : '';
    const text = `is unsafe, because ${TWO_QUORUMS}: ${cause}; ${remedy}${exception}`;
    return [{ ...fault('warning', setting, text), code: 'quorum-overlap' }];
  }
  // two_node is meant to keep both nodes quorate, and relies on fencing, which may be Pacemaker's.
  if (voting.waitForAll !== false) return [];
  const text = 'without wait_for_all lets nodes that start in a partition form a second quorum';
  return [fault('warning', setting, `${text}: set "wait_for_all: 1", unless they fence the others first`)];
}

/** The plain mistakes, for which a push needs `--force`. Working clusters use the other unsafe rules, so those only get a warning. */
function hazardsOf({ quorum, entries }: ClusterConfig, voting: Voting): Fault[] {
  const written = (key: string) => entries.find(({ path }) => path === `quorum.${key}`)?.value;
  const { votes, expectedVotes, twoNode } = voting;
  const device = quorum.provider === 'corosync_votequorum' ? voting.device : undefined;
  const hazards: Fault[] = [];
  const report = (key: string, text: string, remedy: string): void =>
    void hazards.push(fault('hazard', key, `${text}, so ${TWO_QUORUMS}: ${remedy}`));

  const voters = voterCountOf(voting);
  if (twoNode && voters > 2) report('two_node', `is set for ${voters} voting nodes`, 'remove it');
  if (!twoNode && written('expected_votes') && expectsTooFew({ ...voting, device })) {
    const total = [...votes.values()].reduce((sum, one) => sum + one, device?.votes ?? 0);
    report('expected_votes', `is ${expectedVotes} of ${total} votes`, `remove it, or set it to ${total}`);
  }
  if (device !== undefined && written('device.model') === 'net' && written('device.net.algorithm') === 'test')
    report('device.net.algorithm', '"test" votes for every node', 'use ffsplit');
  return hazards;
}

/** Whether two rings could be quorate even with a flawless device and a fixed tie breaker. */
function expectsTooFew({ votes, expectedVotes, device, tieBreaker }: Voting): boolean {
  const canTie = tieBreaker !== undefined && expectedVotes % 2 === 0;
  const sound: Voting = {
    votes,
    expectedVotes,
    twoNode: false,
    device: device && { ...device, flaw: undefined },
    tieBreaker: canTie ? [...votes.keys()].slice(0, 1) : undefined,
  };
  return votes.size > 1 && overlapOf(sound) !== undefined;
}

function fault(severity: Fault['severity'], key: string, text: string): Fault {
  return { severity, source: `quorum.${key}`, text: `quorum.${key} ${text}` };
}
