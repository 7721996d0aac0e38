import { withControl, type CommandContext } from 'chorale/sdk/cli';
import { usesAgents } from '../configuration/agents.js';
import { applicationsWithPasswords } from '../configuration/masks.js';
import type { ClusterConfiguration } from '../configuration/types.js';
import { Operations } from '../operations.js';
import { runsOnBothSides } from './both-sides.js';
import type { OpenAmf } from './open.js';

export const NO_FENCING =
  'the cluster has no fencing. A node that hangs or is cut off may keep running this application while another starts it, ' +
  'which destroys shared data, and a failed stop blocks the failover. Set it up with "chorale fence add"';
const NO_LEASES =
  'the cluster has neither fencing nor leases, so a node that is cut off may still be active when another takes over. ' +
  'Run "chorale fence add", set totem.host_timeout, or write a takeoverDelay above';

/** Warns if this cluster could run two active copies of the configuration's work. */
export async function takeoverHazard(
  configuration: ClusterConfiguration,
  { daemon }: CommandContext,
): Promise<string | undefined> {
  const { status, nodes, failover, quorum } = await withControl(daemon(), (control) => control.overview());
  if (nodes.length < 2 || configuration.applications.length === 0) return undefined;
  if (status.services.some(({ service }) => service === 'fence')) return undefined;
  if (runsOnBothSides(quorum.provider !== 'none', quorum.unsafeSetting) || usesAgents(configuration)) return NO_FENCING;
  // With a quorum device, holder leases take the place of ring leases.
  if (quorum.qdevice !== undefined || quorum.qdeviceMissing) return undefined;
  if (failover?.leaseMs !== 0 || configuration.takeoverDelay > failover.timeoutsMs) return undefined;
  return `${NO_LEASES} ${failover.timeoutsMs} ms`;
}

/** Warns if the configuration has passwords that a member's flight recorder would store. */
export async function recordingHazard(configuration: ClusterConfiguration, amf: OpenAmf): Promise<string | undefined> {
  if (applicationsWithPasswords(configuration).length === 0) return undefined;
  // A load must also work if the members cannot be asked.
  const recording = await amf.perform(Operations.inspect, { agents: [], checks: [] }).then(
    ({ nodes }) => nodes.flatMap(({ node, isRecording }) => (isRecording ? node : [])).join(', '),
    () => 'any node that has one',
  );
  if (recording === '') return undefined;
  return `the flight recorder of ${recording} stores this file's passwords: remove system.flight_recorder, and delete the recording`;
}
