import type { FailoverView } from '../../../client/protocol/control.proto.js';
import type { Overview } from '../../../client/protocol/overview.js';
import type { Style } from '../../../client/command/style.js';

/** With leases, forming the new ring takes about this fraction of the timeout. */
const FORMING_SHARE = 0.25;

/** Which failure detection is in force, and the failover times that follow from it. Empty for a satellite. */
export function failoverField({ failover, parent }: Overview, style: Style): [string, string][] {
  if (failover === undefined || failover.timeoutsMs === 0 || parent !== undefined) return [];
  const { detectsExits, members, refusal } = failover;
  const unconnected = members.filter(({ process }) => !process).map(({ nodeId }) => nodeId);
  const parts = [modeOf(failover), detectsExits ? 'a killed daemon at once' : 'a killed daemon too'];
  const notes = [
    ...(refusal === undefined ? [] : [`host_timeout is not in force: ${refusal}`]),
    ...(detectsExits && unconnected.length > 0
      ? [`no TCP connection to node ${unconnected.join(', ')}: its daemon counts as silent when killed`]
      : []),
  ];
  return [['failover', [parts.join(', '), ...notes.map((note) => style.yellow(note))].join('; ')]];
}

function modeOf({ leaseMs, timeoutsMs, hostTimeoutMs, detectsExits, members }: FailoverView): string {
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
  if (leaseMs > 0) {
    // On a slow line a lease lasts 2.5 round trips, and at most twice the timeout.
    const slowestMs = Math.max(0, ...members.map(({ roundTripMs = 0 }) => roundTripMs));
    const longestMs = Math.min(2 * leaseMs, Math.max(leaseMs, 2.5 * slowestMs));
    return `leases (host_timeout ${leaseMs} ms): a silent node is replaced in about ${seconds(longestMs * (1 + FORMING_SHARE))}`;
  }
  const setting = hostTimeoutMs > 0 ? '' : detectsExits ? ', no host_timeout' : ', host_timeout 0 or sbd';
  return `timeouts (token + consensus${setting}): a silent node is replaced in about ${seconds(timeoutsMs)}`;
}
