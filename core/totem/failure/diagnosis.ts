import type { HealthReport } from '../wire/health-report.js';

/** A path counts as lossy from this share. */
export const LOSSY = 0.1;
/** A node delays the token if it stalls for this share of the time, and this many times as much as most others. */
const SLOW = 0.25;
const SLOW_FACTOR = 3;

export interface PathFault {
  readonly from: number;
  readonly to: number;
  readonly state: 'broken' | 'lossy' | 'relayed';
  readonly via?: number;
  readonly loss: number;
}

/**
 * The faulty paths, from the latest reports of this node and the others. A path is broken if its end has heard nothing for `silenceMs`
 * from a node that was sending all that time. So the paths of a node that nobody hears are not: it may be down.
 */
export function pathFaults(self: number, reports: readonly HealthReport[], silenceMs: number): PathFault[] {
  const steadyAt = ({ from, receptions }: HealthReport): number[] =>
    receptions
      .filter(({ silentMs, steadyMs }) => silentMs < silenceMs / 2 && steadyMs > 1.5 * silenceMs)
      .flatMap(({ nodeId }) => (nodeId === from && from !== self ? [] : nodeId));
  // After a partition the paths return one by one, so only nodes that this one has heard for a while count.
  const heard = reports.filter(({ from }) => from === self).flatMap(steadyAt);
  const settled = reports.filter(({ from }) => heard.includes(from));
  const relayed = new Map(settled.map(({ from, receptions }) => [from, receptions.filter(({ via }) => via > 0)]));
  const senders = new Set(settled.flatMap(steadyAt));
  return settled.flatMap(({ from: to, receptions }) =>
    receptions.flatMap(({ nodeId: from, silentMs, loss }): PathFault[] => {
      if (from === to || !senders.has(from)) return [];
      if (silentMs > silenceMs) return [{ from, to, state: 'broken', loss: 1 }];
      const via = relayed.get(from)?.find(({ nodeId }) => nodeId === to)?.via;
      if (via) return [{ from, to, state: 'relayed', loss, via }];
      return loss >= LOSSY ? [{ from, to, state: 'lossy', loss }] : [];
    }),
  );
}

/** If all nodes stall alike, the cluster is only busy. */
export function isSlow({ stalled }: HealthReport, reports: readonly HealthReport[]): boolean {
  return (
    stalled >= SLOW && 2 * reports.filter((other) => stalled >= SLOW_FACTOR * other.stalled).length >= reports.length
  );
}
