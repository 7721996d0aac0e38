import type { Group } from './entities.js';

/** Whether the SG moves from a lost node only when that is known to be off. No lease removes an address or a mount. */
export function needsFencing(group: Group): boolean {
  return group.configuration.fencing !== false && outlastsProcesses(group) && !runsEverywhere(group);
}

/** Whether its author trusts a lost node to stop its resources within `takeoverDelay`. */
export function reliesOnGuards(group: Group): boolean {
  return group.configuration.fencing === false && outlastsProcesses(group);
}

function outlastsProcesses({ units }: Group): boolean {
  return units.some(({ components }) => components.some((one) => one.outlastsProcesses));
}

function runsEverywhere({ configuration, instances, units }: Group): boolean {
  return configuration.model === 'nwayactive' && instances.every((one) => one.configuration.active >= units.length);
}
