import type { FenceEvent } from '../domain/state.js';
import type { FenceNodeStatus, FenceStatus } from '../status.js';

/* The fence domain in fenced's terms, for its sockets and for Chorale's own fence_tool and fence_node. */

const HOW = { agent: 'agent', watchdog: 'agent', operator: 'override', external: 'external' } as const;

export interface FencedNode {
  readonly nodeId: number;
  readonly isMember: boolean;
  readonly isVictim: boolean;
  /** The node that reported its last fencing, or 0. */
  readonly fencedBy: number;
  /** `member`: it has rejoined cleanly instead. */
  readonly how: (typeof HOW)[keyof typeof HOW] | 'member' | 'none';
  /** The time of that, since 1970. */
  readonly seconds: number;
}

export function fencedDomainOf({ nodes, nodeId: own, master = 0, quorate }: FenceStatus) {
  const victims = nodes.filter(({ state }) => state === 'victim');
  return {
    isJoined: nodes.some(({ nodeId, state }) => nodeId === own && state !== 'outside'),
    nodes: nodes.map(fencedNodeOf),
    memberCount: nodes.filter(({ state }) => state === 'member').length,
    victimCount: victims.length,
    currentVictim: victims.find(({ victim }) => victim!.stage === 'fencing' || victim!.failures > 0)?.nodeId ?? 0,
    master,
    wait: quorate ? (victims.length > 0 ? 'fencing' : 'none') : 'quorum',
  } as const;
}

/** The old dlm_controld waits for a fence time after the failure, which fenced also sets for a node that has rejoined cleanly. */
function fencedNodeOf({ nodeId, state, lastFence, lastRejoin }: FenceNodeStatus): FencedNode {
  const { reporter = 0, timeMs = 0 } = lastRejoin ?? lastFence ?? {};
  return {
    nodeId,
    isMember: state === 'member',
    isVictim: state === 'victim',
    fencedBy: reporter,
    how: lastRejoin ? 'member' : lastFence ? HOW[lastFence.how] : 'none',
    seconds: Math.floor(timeMs / 1000),
  };
}

export function dumpOf(history: readonly FenceEvent[]): string {
  return history
    .map(({ timeMs, nodeId, kind, text }) => `${Math.floor(timeMs / 1000)} node ${nodeId} ${kind}: ${text}\n`)
    .join('');
}

/** The tools accept a name in any case, and with or without its domain. Undefined unless exactly one node matches. */
export function findNode<Node extends { readonly name: string }>(
  nodes: readonly Node[],
  given: string,
): Node | undefined {
  const wanted = given.toLowerCase();
  const extend = (long: string, short: string): boolean =>
    /^[^.]*[a-z][^.]*$/.test(short) && long.startsWith(`${short}.`);
  const exact = nodes.filter(({ name }) => name.toLowerCase() === wanted);
  const similar = nodes.filter(({ name }) => extend(name.toLowerCase(), wanted) || extend(wanted, name.toLowerCase()));
  const found = exact.length > 0 ? exact : similar;
  return found.length === 1 ? found[0] : undefined;
}
