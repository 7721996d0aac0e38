import { mutationsOf, type Mutation } from '../mutation.js';

const LOST = ['AIS quorum: no acknowledged', 'AIS quorum: no persistent'];
const mutation = mutationsOf('ais', 'core/replication', 'ais-quorum', LOST);
const stale = mutationsOf('ais', 'core/replication', 'stale-writer', ['AIS handles: a former holder']);
const STALE = 'quorum/stale-clients.ts';
const GATE = 'quorum/service-quorum.ts';

/** Bugs in the quorum of the SA Forum services (docs/reference/ais/common.md). */
export const aisQuorumMutations: readonly Mutation[] = [
  mutation('without-quorum', 'calls wait without quorum', GATE, "?.get(SETTING) !== 'no'", '=== null', [
    ...LOST,
    'AIS quorum: an exclusive',
  ]),
  mutation('early-reply', 'a reply waits for a quorate ring', GATE, 'this.engine.clients.hold();', ''),
  mutation(
    'stale-ring',
    'a ring waits for later changes',
    GATE,
    'lostRingOf(hellos, members, this.context.cluster?.rules())',
    'undefined',
  ),
  mutation(
    'always-merges',
    'a node that was left out joins',
    'transfer/ring-transfer.ts',
    '= mayRejoin ?',
    '= false ?',
    ['AIS quorum: a node that'],
  ),
  stale('left-out-writes', 'a node that was left out writes nothing', STALE, 'this.hasMissedRing = true', 'return'),
  stale('queued-write', 'a queued write is not retransmitted', 'memory-mode.ts', 'fn === Fn.OPERATION &&', 'false &&'),
  stale('former-holder-writes', 'a process that has lost a lock writes nothing', STALE, 'client.pid === pid', 'false'),
  stale('outage-ends-handles', 'handles outlast an outage in which nobody served', STALE, 'this.hasMissedRing &&', '', [
    'AIS handles: the other',
  ]),
  mutationsOf('ais', 'plugins/ckpt', 'stale-writer', ['AIS handles: a former holder'])(
    'new-handle-writes',
    'a holder that does not know of its loss writes through no new handle',
    'client.ts',
    'this.#unconfirmed = session.library.lockHolders;',
    '',
  ),
  mutationsOf('ais', 'plugins/evt', 'ais-quorum')(
    'silent-loss',
    'a subscriber that has missed events is told',
    'subscribers.ts',
    '!offered.knows(id)',
    'false',
    ['AIS quorum: a subscriber'],
  ),
];
