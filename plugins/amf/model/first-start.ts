import { resourcesDigestOf } from '../configuration/agents.js';
import type { Group } from './entities.js';

/** The digest of an SG's resources if they have not been started yet, and must not be active on any other node. */
export function unstartedDigestOf({ configuration, state, units }: Group): string | undefined {
  if (configuration.model === 'nwayactive' || !units[0]?.cluster.rules.has('probesEverywhere')) return undefined;
  const digest = resourcesDigestOf(configuration);
  return digest === state.started ? undefined : digest;
}

export function noteFirstStart(group: Group): void {
  const digest = unstartedDigestOf(group);
  if (digest === undefined || !group.units.some((unit) => unit.hasActiveAssignment)) return;
  group.state.started = digest;
  delete group.state.probes;
}

/** By node without an SU of the SG: what its probe has found, or an empty string. */
export function probeResultsOf(group: Group): Readonly<Record<number, string>> {
  const { probes } = group.state;
  return probes !== undefined && probes.digest === unstartedDigestOf(group) ? probes.results : {};
}
