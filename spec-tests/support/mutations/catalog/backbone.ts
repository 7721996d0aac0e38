import { crashAfterLoss, sharedRecovery } from '../changes.js';
import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('backbone', 'core', 'lines');
const discovery = mutationsOf('discovery', 'core/features/rings/backbone', 'idle-rings');
const DISTRIBUTOR = 'features/rings/backbone/congestion/distributor.ts';

/** Bugs in the backbone's congestion control, its status and its discovery (core/features/rings/README.md). */
export const backboneMutations: readonly Mutation[] = [
  mutation(
    'copy-for-each-gateway',
    'a frame crosses a line once',
    DISTRIBUTOR,
    'for (const relay of relays) this.push(relay, copy, 1, now);',
    'for (const member of this.routes.members) this.push(member, copy, 0, now);',
    ['C1'],
  ),
  mutation(
    'copy-for-each-site',
    'one copy leaves a site whose own line is congested',
    DISTRIBUTOR,
    'if (needsChain)',
    'if (false)',
    ['C1'],
  ),
  mutation(
    'requests-queued-frames',
    'Totem leaves the repair to the streams',
    'totem/srp/retransmission.ts',
    'return this.overdue !== undefined;',
    'return true;',
    ['C1'],
  ),
  mutation(
    'fixed-send-window',
    'the queue before the backbone is bounded in time',
    'features/rings/wide/uplink.ts',
    'this.window.bytes',
    '2 << 20',
    ['C2'],
  ),
  mutation(
    'ignores-loss',
    'the rate falls when a short queue overflows',
    'features/rings/backbone/congestion/rate-controller.ts',
    'if (isLossy || hasQueue)',
    'if (hasQueue)',
    ['C3'],
  ),
  mutation(
    'hides-the-limit',
    'the status names the line that limits the rate',
    'features/rings/backbone/backbone-node.ts',
    'stream.isLimiting(now)',
    'false',
    ['C4'],
  ),
  mutation(
    'hides-a-stall',
    'a ring that sends nothing also warns of a stall',
    'features/rings/backbone/view.ts',
    'Math.min(...own)',
    '0',
    ['C4'],
  ),
  mutation(
    'merges-across-a-broken-line',
    'a gateway that does not reach a member gets no frames',
    'features/rings/backbone/connector.ts',
    '!apart.includes(nodeId)',
    'true',
    ['C5'],
  ),
  discovery(
    'member-hears-all-gateways',
    'a member that is served leaves the multicast group',
    'discovery.ts',
    'hearMulticast(!isServed)',
    'hearMulticast(true)',
    ['D1'],
  ),
  discovery(
    'member-probes-all-gateways',
    'a member probes the confirmed gateways in turns',
    'member-watch.ts',
    '[...due, this.inTurn]',
    '[...due, ...this.confirmed.members]',
    ['D1'],
  ),
  discovery(
    'member-reviews-at-each-tick',
    'a member computes no findings while nothing changes',
    'discovery.ts',
    'if (this.isSettled(now))',
    'if (false)',
    ['D1'],
  ),
  discovery(
    'member-trusts-its-gateway-alone',
    'a member needs answers to its own probes',
    'member-watch.ts',
    'Math.min(this.listedAt, this.answeredAt)',
    'this.listedAt',
    ['D2'],
  ),
  {
    id: 'backbone-recovery-left-to-a-failed-node',
    breaks: 'in a shared recovery, some member retransmits the messages of a failed node',
    file: 'core/totem/srp/recovery.ts',
    find: 'best !== nodeId && notAfter(seq, bestAru)',
    replace: 'true',
    properties: ['3 ', '4 ', '5 ', '6.', '7.'],
    options: { nodes: 4, links: false, byzantine: false, faultsMs: 10_000 },
    change: (plan) => sharedRecovery(crashAfterLoss(plan)),
  },
];
