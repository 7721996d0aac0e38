import { mutationsOf, type Mutation } from '../mutation.js';

const FOLDER = 'core/replication/durable/direct';
const rule = mutationsOf('direct', FOLDER, 'direct', ['durable: ']);
const inReplica = mutationsOf('direct', 'core/replication/durable', 'durable-hops', ['hops: ']);
const speed = mutationsOf('direct', FOLDER, 'durable-hops', ['hops: ']);
const executor = mutationsOf('direct', 'core/features/coordination/defined', 'executor', ['executor: a call waits']);
const soleWriter = mutationsOf('direct', FOLDER, 'sole-writer', ['sole writer: ']);
const fullLine = mutationsOf('direct', 'core', 'full-line', ['full line: ']);
const PATH = 'direct-path.ts';
const READS = 'read-index.ts';

/** Bugs in the direct path (core/replication/durable/direct/README.md). */
export const directMutations: readonly Mutation[] = [
  rule(
    'ends-a-term-before-its-entries',
    "all members have a term's entries at its end",
    'links.ts',
    'this.flushToRing();\n    drained();',
    'drained();',
  ),
  rule('appends-after-its-term', 'a leader stops before it ends its term', PATH, ' && !this.isEnding;', ';'),
  rule(
    'drops-early-messages',
    'a message waits for its term',
    PATH,
    'this.early.push({ message, sender, stamp });',
    ';',
  ),
  rule(
    'appends-beside-the-leader',
    "the leader places the ring's entries",
    PATH,
    'if (this.hasLeader) {',
    'if (false) {',
  ),
  rule('reports-once', 'the disks are reported again in each term', PATH, 'this.epoch.acknowledgeAgain();', ''),
  rule('appends-repetitions', 'an entry is appended once', 'log-order.ts', '((number - last) | 0) <= 0', 'false'),
  rule('forwards-once', 'missing entries are sent again in each term', 'forwarder.ts', 'this.forwarded = 0;', ''),
  rule(
    'overtakes-by-the-ring',
    "a proposer's entries keep their order",
    'forwarder.ts',
    'if (!this.sendMissing() || ',
    'this.multicast = this.missing.length;\n      if (',
  ),
  rule(
    'loses-datagrams',
    'a lost datagram is repeated',
    'links.ts',
    'else this.repair(link, now);',
    'else link.window.takeAll();',
  ),
  rule(
    'commits-one-report',
    'a commit needs a quorum of reports',
    'commits.ts',
    'quorumIndex(this.voters, this.stored)',
    'index',
  ),
  rule(
    'reads-the-known-commit',
    'a read sees commits that its node has not heard of',
    READS,
    'quorumIndex(this.voters, stored)',
    '0',
  ),
  rule(
    'reads-by-earlier-answers',
    'only answers to later questions count',
    READS,
    'if (question.number <= number) ',
    '',
  ),
  rule(
    'reads-with-a-half',
    'a read needs more than half of the votes',
    READS,
    ': isMajority(voters, has)',
    ': isMajority({ ...voters, total: voters.total - 1 }, has)',
  ),
  rule('asks-once', 'a lost question is repeated', READS, '() => this.repeat()', '() => undefined'),
  inReplica(
    'reads-by-the-ring',
    'a read asks the voters from the first term on',
    'epoch.ts',
    'direct.term > 0',
    'false',
  ),
  speed(
    'keeps-a-distant-leader',
    'a member with a near quorum leads',
    'leader-choice.ts',
    'TOLERANCE_MS = 1;',
    'TOLERANCE_MS = 1000;',
  ),
  speed(
    'reports-only-to-the-leader',
    "the client's node counts the reports itself",
    'commits.ts',
    'links.sendUnreliably(node, message);',
    ';',
  ),
  speed(
    'ignores-a-silent-member',
    'the ring orders while a member is silent',
    'send-window.ts',
    'MAX_SILENCE_MS = 100;',
    'MAX_SILENCE_MS = Infinity;',
  ),
  soleWriter(
    'announces-each-commit-alone',
    "a sole writer's commit waits for its next entry",
    'commits.ts',
    'STREAK = 8;',
    'STREAK = Infinity;',
  ),
  soleWriter(
    'forgets-a-deferred-commit',
    'only the stream ends the wait of a deferred message',
    'links.ts',
    'if (link.queued.length === 0) link.ackDueAt',
    'link.ackDueAt',
  ),
  fullLine(
    'has-no-window',
    'a link sends what its line can queue',
    'replication/durable/direct/send-window.ts',
    'FIRST_WINDOW_BYTES = 40 * 1024',
    'FIRST_WINDOW_BYTES = 512 * 1024',
  ),
  fullLine(
    'multicasts-its-backlog',
    'the links drain before a term ends',
    'replication/durable/direct/links.ts',
    'MAX_FLUSH_BYTES = 1500',
    'MAX_FLUSH_BYTES = Infinity',
  ),
  fullLine(
    'keeps-copying',
    "the ring orders a plugin's entries if it has to carry them anyway",
    'replication/durable/direct/leader-choice.ts',
    'this.copiedBytes > MAX_COPIED_BYTES',
    'false',
  ),
  fullLine(
    'numbers-any-bytes',
    'the token paces long frames on a slow line',
    'totem/srp/byte-window.ts',
    'frameBytes > PACKET_BYTES',
    'false',
  ),
  executor(
    'keeps-a-distant-executor',
    'a member with a near quorum runs the handlers',
    'executor-choice.ts',
    'this.successor = leader;',
    ';',
  ),
];
