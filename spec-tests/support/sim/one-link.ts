import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import type { Property } from './checker/violation.js';
import type { NetworkFault } from './faulty-conditions.js';
import { without, type Episode, type Plan } from './plan.js';
import type { Random } from '../../../core/sdk/testing/random.js';

/** By then the nodes have long been one ring, and their links are trusted. */
const FORMED_MS = 15_000;
const LASTING_MS = 4000;

/** The same run with faults on only one of several links. As long as another link works, they must go unnoticed. */
export function withOneBadLink(plan: Plan, random: Random): Plan {
  const count = Math.max(2, plan.links!.count);
  // The first is the one that most messages take.
  const link = random.chance(0.7) ? 0 : random.below(count);
  const episodes: Episode[] = [];
  for (let at = FORMED_MS; at < plan.quietAt; at += random.exponential(LASTING_MS)) {
    const fault = drawFault(random, plan.nodes.length);
    episodes.push({ link, at, until: Math.min(at + random.exponential(LASTING_MS), plan.quietAt), fault });
  }
  const { windowSize, maxMessages } = plan.parameters;
  return {
    ...without(without(plan, 'apart'), 'unheard'),
    links: { ...plan.links!, count },
    parameters: { ...DEFAULT_RING_PARAMETERS, windowSize, maxMessages },
    // A firewall that drops lease packets is a fault of all links: the lease then expires before the token changes its link.
    nodes: plan.nodes.map((node) => ({
      ...node,
      clockRate: 1,
      ...(node.hosts && { hosts: without(node.hosts, 'mute') }),
    })),
    episodes,
  };
}

/** A cable is pulled, a switch fails, one direction is lost, or long packets vanish. */
function drawFault(random: Random, nodes: number): NetworkFault {
  const node = random.below(nodes);
  switch (random.below(4)) {
    case 0:
      return { kind: 'linkDown', nodes: [node] };
    case 1:
      return { kind: 'loss', probability: 1 };
    case 2:
      return { kind: 'loss', probability: 1, from: [node] };
    default:
      return {
        kind: 'loss',
        probability: 1,
        minBytes: random.pick([600, 1000]),
        ...(random.chance(0.5) && { to: [node] }),
      };
  }
}

/** Whether a plan has nothing worse than one bad link. */
function hasOneBadLink({ links, episodes, apart, unheard }: Plan): boolean {
  const [first] = episodes;
  if (links === undefined || links.count < 2 || first?.link === undefined || first.at < FORMED_MS) return false;
  return apart === undefined && unheard === undefined && episodes.every(({ link }) => link === first.link);
}

/** While another link is good, one that fails in any way changes no membership. */
export function ringStays(plan: Plan): Property {
  return {
    name: 'links: one that fails changes no membership',
    check({ history }, report) {
      if (!hasOneBadLink(plan)) return;
      for (const event of history.events) {
        if (event.kind !== 'regular' || event.at < FORMED_MS) continue;
        const text = `node ${history.processes[event.process]!.nodeId} installed ring ${event.ring} of ${event.members.join(' ')}, though only link ${plan.episodes[0]!.link} had faults`;
        if (!report(event.at, text)) return;
      }
    },
  };
}
