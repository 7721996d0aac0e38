import type { ManageRequest } from '../protocol/management.js';
import { definePart } from '../../daemon/parts/part.js';
import type { Part } from '../../daemon/parts/part.js';

export interface ManagementPart extends Part {
  /** Resolves to the reply, or rejects with the reason. */
  manage(request: ManageRequest): Promise<unknown>;
}

export const NOT_MANAGED =
  'this node does not manage its configuration: add "system { manage_config: yes }" to the file of every ring node and restart ' +
  'them one at a time, or edit the files by hand (docs/operating/changing-a-cluster.md)';

const load = () => import('./management.js');

/** Joins, removals and pushed files. The code is loaded only with `system.manage_config`. */
export const managementPart = definePart<ManagementPart>(
  'management',
  async (daemon) =>
    daemon.config.system.manageConfig
      ? (await load()).managementOf(daemon)
      : { manage: () => Promise.reject(new Error(NOT_MANAGED)) },
  async (daemon) => (daemon.config.system.manageConfig ? (await load()).serviceOf(daemon) : {}),
);
