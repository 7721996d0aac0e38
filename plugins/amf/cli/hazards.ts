import { applicationsWithPasswords } from '../configuration/masks.js';
import type { ClusterConfiguration } from '../configuration/types.js';
import { Operations } from '../protocol.js';
import type { OpenAmf } from './open.js';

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
