import { mutationsOf, type Mutation } from '../mutation.js';

const EVIDENCE = ['fence: a node counts as fenced'];
const SPARED = ['fence: a watchdog resets no'];
const END = ['fence: every victim'];
const fence = mutationsOf('watchdog', 'plugins/fence', 'watchdog-quorum', EVIDENCE);
const votequorum = mutationsOf('watchdog', 'core/services/votequorum', 'watchdog-quorum', EVIDENCE);

/** Bugs in watchdog self-fencing under rules other than a plain majority (plugins/fence/watchdog/README.md). */
export const watchdogMutations: readonly Mutation[] = [
  fence(
    'short-grace',
    'the survivor outlasts the wait for its vote',
    'watchdog/watchdog.ts',
    ' + delayMs + staleMs',
    ' + staleMs',
    SPARED,
  ),
  fence(
    'fresh-vote',
    'the vote of the loser may be stale',
    'watchdog/watchdog.ts',
    'contact.confirmedAt() - ageMs',
    'contact.confirmedAt()',
  ),
  fence('fresh-report', 'the vote of the winner may be stale', 'watchdog/watchdog.ts', 'seconds + staleMs', 'seconds'),
  votequorum(
    'resumed-device',
    'a device that has hung is not believed at once',
    'poll-history.ts',
    'now + recheckMsOf(this.timeoutMs)',
    'now',
  ),
  fence(
    'broken-vote',
    'the wait starts over after a break in the vote',
    'watchdog/watchdog-wait.ts',
    'if (since < exclusiveSince) waits.delete(id)',
    'void 0',
  ),
  votequorum(
    'shared-vote',
    'a vote of lms that the other node may have too is not believed',
    'poll-history.ts',
    'this.mayShareVote && ',
    'false && ',
  ),
  fence(
    'forced',
    'a forced quorum feeds no watchdog',
    'watchdog/watchdog-quorum.ts',
    'return !this.mayHaveRival',
    'return true',
  ),
  fence(
    'unknown-peer',
    'startup fencing relies only on known watchdogs',
    'watchdog/watchdog-peers.ts',
    'this.known.has(nodeId)',
    'true',
  ),
  fence(
    'forgotten-peer',
    'known watchdogs outlast a restart',
    'watchdog/watchdog-peers.ts',
    'text !== before',
    'false',
    END,
  ),
  fence(
    'reload',
    'a reload waits until the absent nodes are fenced',
    'watchdog/watchdog.ts',
    '&& rule.mayHaveRival',
    '&& false',
  ),
  fence(
    'first-reports',
    'any quorate node reports the expiry',
    'watchdog/watchdog-wait.ts',
    'if (wait.isReported) continue',
    'if (wait.isReported || domain.members[0] !== this.dependencies.nodeId) continue',
    END,
  ),
];
