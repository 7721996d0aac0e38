import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('token', 'core/totem/srp', 'token', ['token: ']);
const commit = mutationsOf('token', 'core/replication/durable', 'token', ['token: ']);
const DEMAND = 'token-demand.ts';
const VISIT = 'token-visit.ts';
const TIMERS = 'token-timers.ts';

/** Bugs in the rules of the token on demand (core/totem/README.md). */
export const tokenMutations: readonly Mutation[] = [
  mutation(
    'never-rests',
    'the token rests when no member needs it',
    DEMAND,
    'token.isWanted = false;',
    'token.isWanted = true;',
  ),
  mutation('rests-elsewhere', 'the token rests at the last sender', DEMAND, 'isLastSender || sent > 0', 'isLastSender'),
  mutation(
    'forgets-early-request',
    'a request that overtakes the token counts',
    DEMAND,
    'this.requester = this.requester === 0',
    'if (this.isResting) this.requester = this.requester === 0',
  ),
  mutation(
    'rests-before-repair',
    'the token moves while a member lacks a message',
    DEMAND,
    'return lacksMessages || ',
    'return ',
  ),
  mutation(
    'rests-before-safe',
    'the token moves until a safe message is delivered',
    DEMAND,
    ' || (!isSafetyDeferred && awaitsSafety(ring, order))',
    '',
  ),
  mutation(
    'follows-no-message',
    'a rotation follows a message that is sent at rest',
    VISIT,
    'sent > 0 && this.sent === sent',
    'false',
  ),
  mutation(
    'safe-a-rotation-later',
    'one rotation makes a message safe at its sender',
    VISIT,
    "(ring.isOnDemand && ring.phase === 'operational')",
    '(false)',
  ),
  mutation(
    'safety-never-deferred',
    'the rotation of a safe message makes the previous one of a row safe',
    DEMAND,
    'this.streak >= STREAK',
    'false',
  ),
  mutation(
    'safety-always-deferred',
    'a single safe message is safe everywhere at once',
    DEMAND,
    'this.streak >= STREAK',
    'true',
  ),
  mutation('safety-deferred-long', 'a rotation follows the last of a row', VISIT, ' && !token.defersSafety', ''),
  mutation(
    'agreed-behind-deferred',
    'no message waits behind a deferred one',
    DEMAND,
    '(token.defersSafety ? 0 : 1)',
    '1',
  ),
  mutation(
    'answered-a-rotation-later',
    'the answer to a safe message leaves with the visit that delivers it',
    VISIT,
    'this.answers++',
    'this.answers = 0',
  ),
  mutation('requested-once', 'a lost request is repeated', TIMERS, 'this.sendRequest(lastSender);', ''),
  mutation(
    'requested-directly-only',
    'a request passes a broken path along the ring',
    TIMERS,
    'this.sendRequest(tokenTarget);',
    ';',
  ),
  mutation(
    'late-unreported',
    'the last sender reports a late token',
    TIMERS,
    'return this.sendHoldCancel();',
    'return;',
  ),
  mutation(
    'retransmitted-late',
    'a loss costs a few round trips',
    'token-retransmit.ts',
    'MIN_TIMEOUT_MS = 2',
    'MIN_TIMEOUT_MS = 10',
  ),
  mutation(
    'never-handed-over',
    'the token goes no further than its only requester',
    DEMAND,
    'mayRest && sent === 0',
    'false',
  ),
  mutation(
    'not-called-back',
    'a request to the previous holder counts',
    'phases.ts',
    'visit.demand.hasReleased &&',
    'false &&',
  ),
  commit(
    'fetched-for-each-disk',
    'a sole proposer collects the acknowledgements',
    'epoch.ts',
    '!isRoutine || ',
    'true || ',
  ),
  commit(
    'report-sent-once',
    'a lost report of a disk is repeated',
    'commit-collector.ts',
    'if (!this.timer.running) this.timer.start(this.timeout.ms);',
    '',
  ),
  mutation(
    'retransmitted-at-rest',
    'a resting token is not retransmitted, because its holder may still number messages',
    VISIT,
    'if (this.demand.isResting) return;',
    '',
  ),
];
