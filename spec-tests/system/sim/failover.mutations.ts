import { FrameType } from '../../../core/totem/wire/header.js';
import type { Mutation } from '../../support/mutations/mutation.js';
import type { FailoverKind } from '../../support/sim/failover.js';
import type { Episode } from '../../support/sim/plan.js';
import { ringRun } from './ring-run.js';

const AT = 10_000;

const during = (ms: number, fault: Episode['fault'], at = AT): Episode => ({ at, until: at + ms, fault });

/** A short run of three nodes, with these faults instead of random ones. */
function threeNodes(failover: FailoverKind, ...episodes: readonly Episode[]): Mutation['scenario'] {
  return ringRun({ failover, nodes: 3, faultsMs: 22_000 }, (plan) => ({ ...plan, episodes }));
}

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the agent requests leases while the token is late',
    scenario: threeNodes('busy', during(1500, { kind: 'pause', node: 1, framesFirst: true })),
    property: 'failover: busy',
    seed: 1,
    file: 'core/totem/failure/lease-agent.ts',
    find: 'if (dueAt > now) return dueAt;',
    replace: 'if (dueAt > -Infinity || last < 0) return now + PROBE_MS;',
  },
  {
    breaks: 'a node forms no ring without a member before its own grant has expired, whoever accuses that member',
    // Nodes 1 and 3 lose each other, and both still reach node 2.
    scenario: threeNodes(
      'cuts',
      during(3000, {
        kind: 'cut',
        links: [
          [0, 2],
          [2, 0],
        ],
      }),
    ),
    property: 'failover: cuts',
    seed: 1,
    file: 'core/totem/failure/leases.ts',
    find: 'return isHarmless ? 0 : delayMs;',
    replace: 'return 0;',
  },
  {
    breaks: 'a node that is reported to have ended has time to answer',
    scenario: threeNodes(
      'defaults',
      during(500, { kind: 'loss', probability: 1, types: [FrameType.ORF_TOKEN] }),
      during(500, { kind: 'delay', leastMs: 5, from: [1] }),
      during(0, { kind: 'lie', node: 0, about: 1 }, AT + 100),
    ),
    property: 'failover: defaults',
    seed: 1,
    file: 'core/totem/failure/ended-processes.ts',
    find: 'clock.now() + waitMs',
    replace: 'clock.now() - waitMs',
  },
];
