import { definePart, type Part } from '../../../daemon/parts/part.js';

const load = () => import('./management.js');

/** Joins, removals and pushed files. The code is loaded only with `system.manage_config`. */
export const managementPart = definePart<Part>(
  'management',
  async (daemon) => (daemon.config.system.manageConfig ? (await load()).managementOf(daemon) : {}),
  async (daemon) => (daemon.config.system.manageConfig ? (await load()).serviceOf(daemon) : {}),
);
