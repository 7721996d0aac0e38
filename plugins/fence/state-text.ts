import type { Condition } from 'chorale/sdk/engine';
import { FENCE } from './conditions.js';
import type { FenceNodeStatus, FenceStatus } from './status.js';

/** A node's state in a few words. */
export function stateText(node: FenceNodeStatus, { nodes }: FenceStatus): string {
  const { state, victim, isOnRing, hasService, isPresumed } = node;
  if (isPresumed) return 'fenced, unless it stopped gracefully';
  if (state === 'outside') return isOnRing ? (hasService ? 'has left the domain' : 'has no fence service') : 'down';
  if (node.isJoining) return 'joining';
  if (victim === undefined) return state;
  const { stage, waitMs, executor, watchdogLeftMs } = victim;
  if (stage === 'quorum' && victim.wasRebooted) return 'rebooted, which counts only with quorum; it may rejoin';
  if (victim.awaitsPeer) return 'awaited, and not fenced unasked';
  if (stage === 'quorum') return 'lost; fencing waits for quorum';
  if (stage === 'watchdog' && watchdogLeftMs === undefined && !isOnRing)
    return `lost; it may have a quorum of its own: switch it off, and run "chorale fence ack ${node.name}"`;
  if (stage === 'watchdog')
    return watchdogLeftMs === undefined
      ? 'its watchdog is about to reset it'
      : `lost; counts as reset by its watchdog in ${Math.ceil(watchdogLeftMs / 1000)} s`;
  if (stage === 'fencing') return `being fenced by ${nodes.find(({ nodeId }) => nodeId === executor)?.name}`;
  if (victim.awaitsUnfreeze)
    return `lost; spared while all workloads are frozen: unfreeze one, or run "chorale fence node ${node.name}"`;
  if (victim.awaitsBoot && waitMs !== undefined) return `has ${Math.ceil(waitMs / 1000)} s left to start`;
  return waitMs === undefined ? 'lost; the delay has no end' : `lost; next attempt in ${Math.ceil(waitMs / 1000)} s`;
}

export function peerWait(name: string): Condition {
  const cause = `this node has not seen ${name} since its own start, and ${name} may be serving behind a broken network`;
  return FENCE.raise('fence-awaits-boot', { wait: `until ${name} joins: ${cause}`, name });
}

export function bootWait(name: string, waitMs = Infinity): Condition {
  const wait =
    waitMs === Infinity
      ? `until ${name} starts`
      : `up to ${Math.ceil(waitMs / 1000)} s for ${name} to start, which is then fenced`;
  return FENCE.raise('fence-awaits-boot', { wait, name });
}
