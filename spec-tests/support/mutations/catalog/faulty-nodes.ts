import { mutationsOf, type Mutation } from '../mutation.js';

const flapping = mutationsOf('flapping', 'core', 'flapping', ['flapping']);
const diagnosis = mutationsOf('diagnosis', 'core/totem/failure', 'diagnosis', ['diagnosis']);
const lossy = mutationsOf('lossy', 'core/totem/srp', 'lossy-node', ['lossy node: ']);
const DAMPING = 'totem/failure/flap-damping.ts';
const REPORTS = 'health-reports.ts';

export const faultyNodeMutations: readonly Mutation[] = [
  flapping('never-waits', 'a node that has lost its lease twice waits', DAMPING, 'FLAP_MS = 60_000', 'FLAP_MS = 0'),
  flapping('never-forgets', 'only losses within a minute count', DAMPING, 'FLAP_MS = 60_000', 'FLAP_MS = 600_000'),
  flapping('waits-long', 'the node returns after 10 s', DAMPING, 'RELIABLE_MS = 10_000', 'RELIABLE_MS = 20_000'),
  flapping(
    'ignores-gaps',
    'a fault restarts the wait',
    DAMPING,
    'gapMs = GAP_SHARE * this.leaseMs',
    'gapMs = Infinity',
  ),
  flapping('one-path', 'every member has to answer', DAMPING, 'isMember && unansweredMs > gapMs', 'false'),
  flapping('ignores-quorum', 'a node that is needed for quorum joins', DAMPING, 'ROUND_MS = 50', 'ROUND_MS = Infinity'),
  flapping(
    'ignores-disks',
    'a node that is needed for commits joins',
    'daemon/node/node.ts',
    ' || canCommit === false',
    '',
  ),
  flapping(
    'after-outage',
    'no node waits after an outage of the network',
    DAMPING,
    ' && at - sinceExpiryMs < this.expiredAt - this.leaseMs',
    '',
  ),
  flapping('release-each-other', 'a minority of waiting nodes keeps waiting', DAMPING, 'report.waitMs === 0', 'true'),
  flapping(
    'announces-itself',
    'a waiting node starts no merge',
    'totem/srp/ring-state.ts',
    'if (this.isWaiting)',
    'if (false)',
  ),
  flapping('ignores-hung-disk', 'a node joins when a disk hangs', 'daemon/node/node.ts', "disk === 'slow'", 'false'),
  diagnosis('no-broken', 'a broken path is named', 'diagnosis.ts', 'if (silentMs > silenceMs)', 'if (false)'),
  diagnosis(
    'dead-is-broken',
    'the paths of a stopped node are not broken',
    'diagnosis.ts',
    ' || !senders.has(from)',
    '',
  ),
  diagnosis(
    'busy-is-slow',
    'a load on all nodes makes none slow',
    'diagnosis.ts',
    'SLOW_FACTOR = 3',
    'SLOW_FACTOR = 0',
  ),
  diagnosis('no-loss', 'a lossy path is named', REPORTS, 'MAX_BURST = 3', 'MAX_BURST = 0'),
  diagnosis('outage-is-loss', 'one outage makes no path lossy', REPORTS, 'MAX_BURST = 3', 'MAX_BURST = 30'),
  diagnosis('no-stalls', 'a slow node is named', REPORTS, 'MAX_STALL_MS = 1500', 'MAX_STALL_MS = 0'),
  diagnosis('pause-is-slow', 'one pause makes no node slow', REPORTS, 'MAX_STALL_MS = 1500', 'MAX_STALL_MS = 9000'),
  diagnosis('never-ends', 'the reports end', REPORTS, 'asks: now < this.asksUntil', 'asks: true'),
  diagnosis('busy-for-ever', 'busy nodes report rarely', REPORTS, 'LOW_RATE_REPORTS = 4', 'LOW_RATE_REPORTS = 40'),
  lossy(
    'late-joins',
    'the JOINs of a departed node break no ring',
    'membership.ts',
    'this.isFromDepartedNode(join)',
    'false',
  ),
  lossy('single-fragments', 'a long frame reaches the node', 'fragment-copies.ts', 'MAX_COPIES = 5', 'MAX_COPIES = 1'),
  lossy('returns-early', 'the node waits for a full-size frame', 'excluded-nodes.ts', 'this.excludeAll();', ';'),
  lossy(
    'always-admitted',
    'a node that keeps failing has to wait',
    'excluded-nodes.ts',
    ' || this.keepsFailingToReceive(from)',
    '',
  ),
];
