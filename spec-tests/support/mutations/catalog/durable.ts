import { mutationsOf, type Mutation } from '../mutation.js';

const SAFETY = [
  'durable: all nodes',
  'durable: no acknowledged',
  'durable: an acknowledged',
  'durable: a change takes',
  'durable: reads',
];
const LIVENESS = ['durable: the service recovers'];
/** A node stops serving before it would discard a committed entry. */
const DIVERGENCE = [...SAFETY, ...LIVENESS];

const mutation = mutationsOf('durable', 'core/replication/durable', 'durable', SAFETY);

/** Bugs in durable replication (core/replication/durable/README.md). */
export const durableMutations: readonly Mutation[] = [
  mutation(
    'commits-on-one-disk',
    'a change is committed when a majority has it',
    'voters.ts',
    'unanimous ? sum === total : 2 * sum > total',
    'unanimous ? sum === total : sum > 0',
  ),
  mutation(
    'acknowledges-unsynced-entries',
    'a node announces only what is on its disk, so a full or slow disk does not count',
    'epoch.ts',
    '    // A disk that has fallen too far behind',
    '    if (this.mayAcknowledge) this.context.outbox.send(Fn.ACK, pair(this.plan.epoch, this.context.log.lastIndex, [0]));\n    //',
  ),
  mutation(
    'collector-commits-one-report',
    'the proposer announces a commit when a quorum has reported',
    'commit-collector.ts',
    'quorumIndex(plan.start.voters, this.stored)',
    'index',
  ),
  mutation(
    'replays-uncommitted-entries',
    'a restarted node applies only what it knows to be committed',
    'local-copy.ts',
    'machine.commit(log.committed);',
    'machine.commit(log.lastIndex);',
  ),
  mutation(
    'adopts-the-longest-log',
    'a new ring adopts the highest epoch, and only within it the highest index',
    'wire.ts',
    'a.epoch - b.epoch || a.index - b.index',
    'a.index - b.index || a.epoch - b.epoch',
    DIVERGENCE,
  ),
  mutation(
    'ignores-promises',
    'a new epoch is above any that a member has promised',
    'election.ts',
    '[metadata.promised, last.epoch]',
    '[last.epoch]',
  ),
  mutation(
    'begins-before-the-promises',
    'an epoch has no entry before a majority has stored its number',
    'epoch.ts',
    'this.isElected || !this.agree((node) => this.promised.has(node))',
    'this.isElected',
    DIVERGENCE,
  ),
  mutation(
    'keeps-conflicting-entries',
    'uncommitted entries of another epoch are dropped',
    'catch-up-target.ts',
    'index <= log.base.index || logHas(log, position)',
    'index <= log.lastIndex',
  ),
  mutation(
    'orders-in-the-transitional-configuration',
    'an epoch ends before the sides of a partition deliver different messages',
    'replica.ts',
    'configurationChanged({ members }: Configuration): void {',
    "configurationChanged({ members, kind }: Configuration): void {\n    if (kind === 'transitional') return;",
  ),
  mutation(
    'counts-a-lost-disk',
    'a node with an empty or damaged disk does not count until it has caught up',
    'authority.ts',
    ' && meetsEveryMajority(voters, intact)',
    '',
  ),
  mutation(
    'never-counts-a-rebuilt-disk',
    'a node counts again when it has caught up',
    'epoch.ts',
    '{ intact: true, restored: false }',
    '{ restored: false }',
    LIVENESS,
  ),
  mutation(
    'commits-before-all-voters',
    'where two quorate rings need not share a node, every voter has a committed change',
    'voters.ts',
    'unanimous ? sum === total : 2 * sum > total',
    'unanimous ? sum > 0 : 2 * sum > total',
  ),
  mutation(
    'takes-voters-from-the-nodelist',
    'the voters change only by a committed entry',
    'state-machine.ts',
    'return { history, used, voters, generation, epochs };',
    'return { history, used, voters: voters.slice(-1), generation, epochs };',
  ),
  mutation(
    'commits-new-voters-alone',
    'the earlier voters must agree to an epoch with other voters',
    'epoch.ts',
    ' && earlierVoters.every((voters) => informsElections(voters, has))',
    '',
  ),
  mutation(
    'repeats-a-change-after-a-snapshot',
    'a change that a snapshot may include is not sent again',
    'replica.ts',
    'this.requests.proposals.forgetSent();\n          copy.store(',
    'copy.store(',
  ),
  mutation(
    'resumes-a-snapshot-past-lost-parts',
    'an interrupted snapshot continues after the last part that has arrived',
    'transfers.ts',
    'this.cursor = parts;',
    '',
    [...SAFETY, ...LIVENESS],
  ),
  mutation(
    'refuses-a-sent-change',
    'the outcome of a change that was sent is unknown',
    'proposals.ts',
    'if (at < sent) this.service',
    'if (false) this.service',
  ),
  mutation(
    'drops-changes-of-an-ended-epoch',
    'a change that did not reach the log is sent again',
    'proposals.ts',
    'this.sent = 0;\n    this.refuseUnsupported',
    'this.refuseUnsupported',
    LIVENESS,
  ),
  mutation(
    'reads-without-a-barrier',
    'a read sees every change that was answered before',
    'requests.ts',
    'this.reads.add({ run, fail: () => refuse(...this.refusal) }, owner);',
    'run();',
  ),
];
