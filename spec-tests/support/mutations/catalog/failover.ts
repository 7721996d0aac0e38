import { PacketType, partition } from '../../sim/faulty-conditions.js';
import { without, type Episode, type Plan } from '../../sim/plan.js';
import { FrameType } from '../../../../core/totem/wire/header.js';
import type { Mutation } from '../mutation.js';

const AGENT = 'core/totem/failure/lease-agent.ts';
const ENDED = 'core/totem/failure/ended-processes.ts';
const GRANTS = 'core/totem/failure/grants.ts';
const LEASES = 'core/totem/failure/leases.ts';
const TABLE = 'core/totem/failure/lease-table.ts';
const AT = 10_000;

/** A short run of three nodes, with these faults instead of random ones. */
function scenario(
  failover: NonNullable<Plan['failover']>,
  ...episodes: readonly Episode[]
): Pick<Mutation, 'properties' | 'options' | 'change'> {
  return {
    properties: ['failover'],
    options: { failover, nodes: 3, faultsMs: 22_000 },
    change: (plan) => ({ ...plan, episodes }),
  };
}

const during = (ms: number, fault: Episode['fault'], at = AT): Episode => ({ at, until: at + ms, fault });
const crash = during(4000, { kind: 'crash', node: 2, loseStore: false });
/** Node 3's frames are lost, and it receives only lease requests. Only its own lease reveals that it is isolated. */
const unheard = (at = AT): Episode[] => [
  during(3000, { kind: 'loss', probability: 1, from: [2] }, at),
  during(3000, { kind: 'loss', probability: 1, to: [2], types: Object.values(FrameType) }, at),
];
/** Nodes 1 and 3 lose each other, and both still reach node 2. */
const brokenLink = during(3000, {
  kind: 'cut',
  links: [
    [0, 2],
    [2, 0],
  ],
});
const shortOutage = scenario('defaults', during(2000, partition([2], 3)));

/** One bug for each rule of docs/concepts/failure-detection.md. */
export const failoverMutations: readonly Mutation[] = [
  {
    id: 'leases-by-default',
    breaks: "without host_timeout only Corosync's timeouts judge silence",
    file: LEASES,
    find: 'const { hostTimeoutMs = 0 } = this.ring.parameters;',
    replace: 'const hostTimeoutMs = this.ring.parameters.hostTimeoutMs || 400;',
    ...shortOutage,
  },
  {
    id: 'leases-without-every-member',
    breaks: 'a ring has leases only if every member offers them',
    file: 'core/totem/srp/phases.ts',
    find: 'this.leases?.offer(token.leases);',
    replace: 'this.leases?.offer(token.leases ?? { timeoutMs: 0, allBound: true });',
    ...shortOutage,
    change: (plan) => ({
      ...shortOutage.change!(plan),
      nodes: plan.nodes.map((node, i) => (i === 0 ? without(node, 'hosts') : { ...node, hosts: { timeoutMs: 400 } })),
    }),
  },
  {
    id: 'busy-daemon-requests-no-lease',
    breaks: 'the agent requests leases while the token is late',
    file: AGENT,
    find: 'if (dueAt > now) return dueAt;',
    replace: 'if (dueAt > -Infinity || last < 0) return now + PROBE_MS;',
    ...scenario('busy', during(1500, { kind: 'pause', node: 1, framesFirst: true })),
  },
  {
    id: 'token-is-no-lease',
    breaks: 'a token that comes back is a grant from every member',
    file: LEASES,
    find: 'for (const node of this.tokenPeers) table.extend(',
    replace: 'for (const node of this.tokenPeers.slice(0, 0)) table.extend(',
    ...scenario('busy', during(2000, { kind: 'loss', probability: 1, types: [PacketType.LEASE_GRANT] })),
  },
  {
    id: 'token-is-no-request',
    breaks: 'the token grants a lease to every member',
    file: LEASES,
    find: 'this.grants.tokenPassed(now + tokenMs);',
    replace: 'this.grants.tokenPassed(now + 0.4 * tokenMs);',
    ...scenario('cuts', ...unheard()),
  },
  {
    id: 'lease-counted-too-long',
    breaks: 'a holder counts on less than the duration of a lease',
    file: TABLE,
    find: 'export const VALID_SHARE = 0.8;',
    replace: 'export const VALID_SHARE = 1.4;',
    ...scenario('cuts', ...unheard()),
  },
  {
    id: 'lease-counted-from-its-arrival',
    breaks: 'a holder counts from the moment at which it sent the request',
    file: AGENT,
    find: 'Math.floor(sentAt + VALID_SHARE * durationMs)',
    replace: 'Math.floor(now + VALID_SHARE * durationMs)',
    ...scenario(
      'cuts',
      during(3000, { kind: 'loss', probability: 1, to: [2], types: [FrameType.ORF_TOKEN] }),
      during(3000, { kind: 'delay', leastMs: 140, to: [2], types: [PacketType.LEASE_GRANT] }),
      ...unheard(AT + 1500),
    ),
  },
  {
    id: 'grants-to-an-excluded-member',
    breaks: 'a node that has begun to exclude a member grants it nothing more',
    file: GRANTS,
    find: 'if (row !== undefined) this.table.cells.store(row + Peer.ACTIVE, 0);',
    replace: 'if (row !== undefined) this.release(node);',
    ...scenario('cuts', brokenLink),
  },
  {
    id: 'ring-installed-before-the-grant-expires',
    breaks: 'a node forms no ring without a member before its own grant has expired, whoever accuses that member',
    file: LEASES,
    find: 'return isHarmless ? 0 : delayMs;',
    replace: 'return 0;',
    ...scenario('cuts', brokenLink),
  },
  {
    id: 'minority-holds-on',
    breaks: 'a node stays on its ring only while it holds leases from a quorum',
    file: LEASES,
    find: 'needed - (votes.get(this.ring.nodeId) ?? 0)',
    replace: 'needed - 2 * (votes.get(this.ring.nodeId) ?? 0)',
    ...scenario('cuts', ...unheard()),
  },
  {
    id: 'cut-off-node-keeps-its-ring',
    breaks: 'a node whose lease has expired leaves the ring at once',
    file: LEASES,
    find: 'this.listener.leaseExpired(cells.load(Cell.EXPIRED_AT), this.ringMs);',
    replace: '',
    ...scenario('cuts', ...unheard()),
  },
  {
    id: 'silent-member-waited-for',
    breaks: 'nobody waits for consensus for a member whose grant has expired',
    file: LEASES,
    find: 'if (expired.length === 0) return;',
    replace: 'if (expired.length >= 0) return;',
    ...scenario('deaths', during(3000, partition([2], 3), AT - 0.001), crash),
  },
  {
    id: 'grants-forgotten-at-a-restart',
    breaks: 'a node that has just started helps to form no ring that lacks a configured member',
    file: GRANTS,
    find: 'isComplete ? 0 : this.forgottenUntil',
    replace: '0',
    ...scenario(
      'cuts',
      during(2000, partition([0], 3)),
      during(3000, partition([2], 3), AT + 2000),
      during(1, { kind: 'crash', node: 1, loseStore: false }, AT + 2001),
    ),
  },
  {
    id: 'token-refutes-no-report',
    breaks: 'a false report that a process has ended changes nothing while the token goes round',
    file: ENDED,
    find: '++suspicion.visits >= VISITS_AS_PROOF',
    replace: 'suspicion.visits >= VISITS_AS_PROOF',
    ...scenario('busy', during(0, { kind: 'lie', node: 0, about: 1 })),
  },
  {
    id: 'ended-process-failed-without-a-question',
    breaks: 'a node that is reported to have ended has time to answer',
    file: ENDED,
    find: 'clock.now() + waitMs',
    replace: 'clock.now() - waitMs',
    ...scenario(
      'defaults',
      during(500, { kind: 'loss', probability: 1, types: [FrameType.ORF_TOKEN] }),
      during(500, { kind: 'delay', leastMs: 5, from: [1] }),
      during(0, { kind: 'lie', node: 0, about: 1 }, AT + 100),
    ),
  },
  {
    id: 'ended-process-waited-for',
    breaks: 'when all others have agreed, nobody waits for a process that has ended',
    file: ENDED,
    find: 'this.suspects.get(node)?.acceptedAt ?? Infinity',
    replace: 'Infinity',
    ...scenario('deaths', crash),
    change: (plan) => ({ ...plan, episodes: [crash], nodes: plan.nodes.map((node) => ({ ...node, hosts: {} })) }),
  },
];
