import { mutationsOf, type Mutation } from '../mutation.js';

const rule = mutationsOf('causal', 'core', 'causal', ['causal order: what']);
const episode = mutationsOf('causal', 'core', 'causal-episodes', ['causal order: ']);
const ROUTER = 'host/router.ts';
const ORDER = 'host/causal/causal-order.ts';
const LOG = 'host/causal/causal-log.ts';
const WAITS = 'host/causal/waits.ts';
const WATCHES = 'coordination/client/watch-order.ts';
const LINKS = 'replication/durable/direct/stamped-links.ts';

/** Bugs in the order across services (core/host/causal/README.md). */
export const causalMutations: readonly Mutation[] = [
  rule('sends-no-stamp', 'a stamp precedes a message', ROUTER, 'isMessage && !causal.announce()', 'false'),
  episode(
    'multicasts-bare-entries',
    'a stamp precedes an entry on the ring',
    ROUTER,
    '!causal.announce(log.key)',
    'false',
  ),
  rule('holds-no-message', 'a message waits for its stamp', ROUTER, 'isMessage && this.causal.held.isHolding', 'false'),
  rule(
    'passes-own-messages',
    "an entry follows its node's earlier messages",
    LINKS,
    '!causal.order.own.isDelivered(next.after)',
    'false',
  ),
  rule(
    'stores-before-messages',
    'an entry waits for the frame of its stamp',
    LINKS,
    '!this.causal.order.hasFrame(next.frame)',
    'false',
  ),
  rule(
    'forgets-the-proposer',
    "the leader passes on the proposer's stamp",
    LINKS,
    'this.causal.order.see(key, position);',
    ';',
  ),
  episode(
    'passes-other-logs',
    'an entry waits for the other logs',
    LOG,
    '!order.mustWait(logs, start, this.key) && ',
    '',
  ),
  episode(
    'passes-held-messages',
    'an entry waits for held messages',
    LOG,
    'oldestFrame !== undefined && ',
    'false && ',
  ),
  rule(
    'leads-beside-old-nodes',
    'the ring orders beside release 0.6.0',
    'replication/durable/candidacy.ts',
    "'causalOrder'",
    "'directPath'",
  ),
  episode('leaves-watches-behind', "a watch's changes precede a publication", WATCHES, 'isAdmitted = false;', ''),
  episode(
    'yields-before-messages',
    "a watch's change follows earlier publications",
    WATCHES,
    'this.messages.length > 0 &&',
    'false &&',
  ),
  episode(
    'hides-an-overtaken-map',
    'a publication waits in the client where it could not on the node',
    'coordination/engine/progress-reports.ts',
    'host.causal?.isOvertaken',
    'false',
  ),
  episode(
    'leaves-defined-watches-behind',
    "a defined service's watch precedes a publication",
    'coordination/engine/progress-reports.ts',
    'this.host.causal?.order.expectedIndex(service) ?? 0',
    '0',
  ),
  episode(
    'reads-without-quorum',
    'an overtaken copy stays unreadable without quorum',
    LOG,
    'return this.missing.room;',
    'return this.missing.room?.isOutOfReach ? undefined : this.missing.room;',
  ),
  episode(
    'shares-frames',
    "a satellite's group message follows earlier output",
    ROUTER,
    'this.needsOwnFrames?.() === true',
    'false',
  ),
  episode(
    'races-promises',
    'a program gets its output in order',
    'client/session/ordered-output.ts',
    'return this.pause();',
    ';',
  ),
  rule(
    'tunnels-ahead-of-groups',
    "a satellite's output follows its groups' messages",
    'satellites/engine/tunnel-order.ts',
    '!this.hasPending(satellite)',
    'true',
  ),
  rule(
    'tunnels-ahead-of-the-round',
    'the server sends group messages first',
    'satellites/server/server.ts',
    'link.order?.isAtEnd === false',
    'false',
  ),
  episode('waits-without-end', 'the wait for a missing commit ends', WAITS, '>= missingMs', '>= Infinity'),
  episode('awaits-a-lost-entry', 'the wait for an entry ends', WAITS, '>= transitMs', '>= Infinity'),
  episode('passes-late-entries', 'a message waits for the network', LOG, 'this.owner.isInTransit(position)', 'false'),
  episode('waits-for-slow-services', 'the wait for a busy service is short', WAITS, '>= MAX_BUSY_MS', '>= Infinity'),
  episode('waits-each-time', 'a log that lags delays no further message', LOG, 'this.isLagging = true;', ''),
  episode(
    'reads-an-overtaken-copy',
    'reads wait where a message could not',
    LOG,
    'this.missing.overtake(position);',
    '',
  ),
  episode('holds-beyond-the-ring', 'a message stays in its configuration', ORDER, 'this.held.deliverAll();', ''),
  episode('learns-no-commit', 'a stamp commits its entries', ORDER, '    this.commit(positions);', ''),
  episode(
    'holds-any-amount',
    'held messages take limited memory',
    'host/causal/held-messages.ts',
    'this.bytes > MAX_HELD_BYTES',
    'false',
  ),
  episode(
    'passes-queued-publications',
    "a change follows its client's publications",
    'replication/sessions/session-engine.ts',
    '!this[DURABLE]!.hasMulticast(after)',
    'false',
  ),
  episode(
    'passes-unfinished-publications',
    'an entry waits until subscribers have earlier messages',
    LOG,
    'unfinished.add(message);',
    '',
  ),
  episode(
    'blocks-the-tunnel',
    'a stalled ring does not hold up a tunnel',
    'satellites/engine/tunnel-order.ts',
    '() => this.stalled()',
    '() => undefined',
  ),
];
