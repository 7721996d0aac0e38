import type { DurabilityStatus } from '../../../host/contract/durability.js';
import type { HostedService } from '../../../host/hosted-service.js';
import type { StatusSection } from '../../../host/contract/plugin-monitoring.js';
import type { DurableServiceView } from '../../../client/protocol/control.proto.js';

const gauge = (name: string, help: string, of: (status: DurabilityStatus) => number) => ({
  name: `chorale_durable_${name}`,
  type: 'gauge' as const,
  help,
  of,
});

const counter = (...row: Parameters<typeof gauge>) => ({ ...gauge(...row), type: 'counter' as const });

/** Each has a sample for every durable service, with the label `service`. */
export const DURABLE_METRICS = [
  gauge('serving', 'Whether a durable service answers requests on this node', ({ state }) =>
    Number(state === 'serving'),
  ),
  gauge('counts', "Whether this node's disk counts towards the commits of a durable service", ({ counts }) =>
    Number(counts),
  ),
  gauge(
    'diverged',
    "Whether this node's state of a durable service differs from that of others, or has changed in a replay",
    ({ diverged }) => Number(diverged === true),
  ),
  gauge(
    'checked_revision',
    'The last revision of which this node has stored a digest',
    ({ checkedRevision = 0 }) => checkedRevision,
  ),
  gauge('epoch', 'The latest epoch in the log of a durable service; it grows with each election', ({ epoch }) => epoch),
  gauge('revision', 'The last revision that this node has applied', ({ revision }) => revision),
  gauge('unsynced_entries', "Log entries that are not on this node's disk yet", ({ unsynced }) => unsynced),
  gauge('log_bytes', 'Size of the log entries in memory', ({ logBytes }) => logBytes),
  gauge('snapshot_bytes', 'Size of the latest snapshot on disk', ({ snapshotBytes }) => snapshotBytes),
  gauge(
    'leader',
    'The id of the node that orders the changes; 0 while the ring does',
    ({ direct }) => direct?.leader ?? 0,
  ),
  counter(
    'leader_changes_total',
    'Changes of the leader, including those from and to the ring',
    ({ direct }) => direct?.leaderChanges ?? 0,
  ),
  counter('repairs_total', 'Datagrams that this node repeated to one member', ({ direct }) => direct?.repairs ?? 0),
  counter(
    'ring_repairs_total',
    'Datagrams that this node passed to the ring, for a silent member or at a change of the leader',
    ({ direct }) => direct?.multicasts ?? 0,
  ),
];

export function durableStatusOf(service: HostedService): DurabilityStatus | undefined {
  return service.running ? service.durability?.status : undefined;
}

export function durableView(service: HostedService): DurableServiceView[] {
  const status = durableStatusOf(service);
  if (status === undefined) return [];
  const { state, code, text, revision } = status;
  return [{ service: service.name, state, ...(code !== undefined && { code }), text, revision }];
}

/** A durable service's lines in `chorale status`. One that nobody has used has only its warnings. */
export function durableSection(service: HostedService): StatusSection {
  const status = durableStatusOf(service);
  if (status === undefined) return {};
  const { state, text, revision, voters, unanimous, isUsed, conditions } = status;
  if (!isUsed) return { conditions };
  const rule = `${unanimous ? 'all' : 'a majority'} of ${voters.length === 1 ? 'node' : 'nodes'} ${voters.join(' ')}`;
  const durable =
    state === 'serving'
      ? `revision ${revision}, stored on ${rule}${status.counts ? '' : '; this node does not count'}`
      : `${state}: ${text}`;
  return { fields: { durable }, conditions };
}
