import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('sequencer', 'core/totem/srp', 'sequencer', ['sequencer: ']);
const SEQUENCER = 'sequencer.ts';
const REQUESTS = 'number-requests.ts';
const MESSAGES = 'new-messages.ts';
const ACKS = 'safe-acks.ts';
const VISIT = 'token-visit.ts';

/** Bugs in the rules of the sequencer (core/totem/README.md). */
export const sequencerMutations: readonly Mutation[] = [
  mutation('never-chosen', 'nobody waits for the token at light load', SEQUENCER, ' && this.isLight(now)', ' && false'),
  mutation('token-numbers-too', 'there is one right to number', MESSAGES, ' || ring.isSequenced', ''),
  mutation(
    'one-request-at-a-time',
    'no frame waits for the grant of another',
    REQUESTS,
    'this.waiting <= this.requested',
    'this.waiting === 0 || this.requested > 0',
  ),
  mutation(
    'requested-once',
    'a lost request is repeated',
    REQUESTS,
    'this.repeats++;\n    this.send();',
    'this.repeats++;',
  ),
  mutation(
    'timeout-ignores-distance',
    'the timeout of a request follows the round trip',
    REQUESTS,
    'ROUND_TRIPS = 3',
    'ROUND_TRIPS = 0',
  ),
  mutation(
    'grants-again',
    'a repeated request gets the same numbers',
    SEQUENCER,
    'waiting - grants.unused(member, lastUsed)',
    'waiting',
  ),
  mutation(
    'late-grant-used',
    "a sender's frames get ascending numbers",
    MESSAGES,
    'before(order.lastUsed, seq) && ',
    '',
  ),
  mutation('number-unfilled', 'every granted number is filled', MESSAGES, ' else this.sendEmpty(order, seq);', ''),
  mutation('number-filled-twice', 'a repeated grant is ignored', MESSAGES, 'if (!order.lacks(seq)) continue;', ''),
  mutation('empty-frame-delivered', 'nobody delivers an empty frame', 'delivery.ts', ' && !isFiller', ''),
  mutation(
    'safe-without-one-member',
    'every member acknowledges a safe frame',
    ACKS,
    'let i = 0; i < members.length',
    'let i = 1; i < members.length',
  ),
  mutation(
    'acknowledges-past-gap',
    'a member acknowledges only its aru',
    ACKS,
    'SequencerKind.ACK, order.aru',
    'SequencerKind.ACK, numbering.numbered',
  ),
  mutation('safety-unannounced', 'a single safe message is announced at once', ACKS, 'this.hasNews = true;', ''),
  mutation('row-announced', 'a row needs few announcements', ACKS, 'this.streak < STREAK', 'true'),
  mutation(
    'frame-without-safety',
    'a frame tells what is safe',
    'frame-dispatcher.ts',
    'order.learnSafe(mcastSafeThrough(ring.view, offset, littleEndian));',
    '',
  ),
  mutation(
    'old-term-wins',
    'the highest term wins',
    SEQUENCER,
    'before(numbering.term, term)',
    'numbering.term !== term',
  ),
  mutation(
    'term-without-number',
    'a term is adopted with its highest number',
    SEQUENCER,
    'numbering.numbered = numbered;',
    'if (term === numbering.term) numbering.numbered = numbered;',
  ),
  mutation(
    'token-forgets-grants',
    "the token's seq counts unfilled numbers",
    SEQUENCER,
    'later(numbering.numbered, order.highSeq)',
    'order.highSeq',
  ),
  mutation('never-moves', 'the right goes to a lone sender', SEQUENCER, 'MOVE_SHARE = 2 / 3', 'MOVE_SHARE = 0'),
  mutation(
    'ignores-distance',
    'the right leaves a distant member',
    'round-trips.ts',
    'Math.max(NEAR_MS, this.to(node))',
    'NEAR_MS',
  ),
  mutation('request-not-forwarded', 'a request follows the right', SEQUENCER, 'before(term, numbering.term)', 'false'),
  mutation(
    'no-rotation-follows',
    'a rotation follows a new number',
    VISIT,
    'this.resume(true) : this.acknowledgeSoon()',
    'this.resume(true) : undefined',
  ),
  mutation('rests-beyond-hold', 'the token renews leases within hold', VISIT, ', leftMs));', '));'),
  mutation(
    'rests-before-repair',
    'the token moves while a member lacks a frame',
    'token-demand.ts',
    '!isDue && !isAwaited',
    '!isDue && this.requester === 0',
  ),
  mutation(
    'token-without-grant',
    'the token carries an unfilled grant',
    SEQUENCER,
    'this.grants.entrust(token, this.demand.seqAtDeparture);',
    '',
  ),
  mutation(
    'needs-direct-path',
    'the token serves a member whose requests are lost',
    SEQUENCER,
    'this.isYielding || token.isUnanswered',
    'this.isYielding',
  ),
  mutation(
    'stays-under-load',
    'the token numbers under load',
    SEQUENCER,
    ' || !this.load.admits(count, overlaps, now)',
    '',
  ),
  mutation('ignores-window', 'flow control limits a burst', SEQUENCER, '!fitsWindow || ', ''),
  mutation('returns-late', 'the sequencer returns when the load ends', VISIT, 'loadMs > 0 ?', 'false ?'),
  mutation('goes-on-alone', 'a sequencer that is cut off stops', SEQUENCER, ' || this.isTokenOverdue(now)', ''),
  mutation(
    'listener-before-grant',
    'token listeners run after their node has sent',
    'phases.ts',
    'if (!this.areListenersDue) this',
    'this',
  ),
  mutation('probes-when-idle', 'an idle ring sends no probes', 'round-trips.ts', 'MIN_FRAMES = 8', 'MIN_FRAMES = 0'),
];
