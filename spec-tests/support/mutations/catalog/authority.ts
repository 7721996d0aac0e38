import { mutationsOf, type Mutation } from '../mutation.js';

const SAFETY = ['authority: no acknowledged', 'authority: a lock', 'authority: tokens', 'authority: AMF'];

const durable = mutationsOf('authority', 'core/replication/durable', 'authority', SAFETY);
const host = mutationsOf('authority', 'core/host/authority', 'authority', SAFETY);
const votequorum = mutationsOf('authority', 'core/services/votequorum', 'authority', SAFETY);
const liveness = mutationsOf('authority', 'core/replication/durable', 'liveness', ['authority: quorate nodes']);
const cman = mutationsOf('authority', 'plugins/cman/model', 'authority', SAFETY);

/** Bugs in the rule by which a ring gets authority (core/replication/durable/authority.md). */
export const authorityMutations: readonly Mutation[] = [
  durable(
    'trusts-the-quorum-flag',
    'staying quorate proves no authority',
    'authority.ts',
    'return isMajority(voters, intact) ? { ...voters, unanimous: false } : undefined;',
    'return voters.nodes.some(intact) ? voters : undefined;',
  ),
  durable(
    'lets-any-half-go-on',
    'half of the voters need a tie-breaking vote',
    'authority.ts',
    'half.some(breaksTie) || ',
    'true || ',
  ),
  durable(
    'lets-any-voter-break-ties',
    'only the node that the epoch names breaks ties',
    'authority.ts',
    '(member.node === voters.tieBreaker ||',
    '(true ||',
  ),
  durable(
    'keeps-the-tie-vote-after-a-restart',
    'a restarted node may have resigned',
    'authority.ts',
    'tieVote !== TieVote.NONE && ',
    '',
  ),
  durable(
    'takes-a-returned-device-vote',
    'a vote that was interrupted may have gone to the other side',
    'epoch-lease.ts',
    ' || device.votesSince > this.confirmedAt',
    '',
  ),
  cman(
    'takes-a-stale-disk-vote',
    'the losing side counts a quorum disk for some more cycles',
    'device.ts',
    'this.ringAt + this.staleMs',
    'this.ringAt',
  ),
  votequorum(
    'trusts-lms',
    'only ffsplit withdraws its vote before the other side gets it',
    'options.ts',
    "=== 'ffsplit'",
    "!== ''",
    // The node with the other side's changes stops serving, and does not discard them.
    [...SAFETY, 'authority: the services recover'],
  ),
  durable(
    'renews-before-the-commit',
    'a ring that does not block the others renews no lease',
    'epoch-lease.ts',
    'this.last?.confirmedAt ?? this.contact.confirmedAt()',
    'this.contact.confirmedAt()',
  ),
  host(
    'amf-outlasts-the-lease',
    'components end with the lease',
    'node-authority.ts',
    'this.provider.quorate && this.currentLease.isHeld',
    'this.provider.quorate',
  ),
  durable(
    'amf-takes-over-early',
    'a takeover waits for the leases of the absent nodes',
    'epoch-lease.ts',
    'this.othersEndAt = Math.max(this.othersEndAt, endsAt);',
    '',
  ),
  votequorum(
    'misses-an-ignored-refusal',
    'a ring without a poll is a break in the vote',
    'qdevice.ts',
    'if (silent) this.votesSince',
    'if (false) this.votesSince',
    [...SAFETY, 'authority: the services recover'],
  ),
  liveness(
    'relies-on-stopping-voters',
    'a stopping voter always resigns',
    'replica-departures.ts',
    'return isUnanimous && ',
    'return isUnanimous && !(voters?.nodes.length > 1) && ',
  ),
  liveness(
    'hands-over-to-a-minority',
    'nodes that cannot be quorate get no authority',
    'next-voters.ts',
    'closing ?? ',
    '',
  ),
  liveness(
    'waits-for-an-inquorate-member',
    'a member without quorum holds up nobody',
    'election.ts',
    'continued !== undefined && !hidesState',
    'continued !== undefined && false',
  ),
  liveness(
    'loses-an-unused-tie-vote',
    'a resignation that no epoch has used costs no vote',
    'candidacy.ts',
    'dependsOn(plan.start.voters, nodeId)',
    'false',
  ),
];
