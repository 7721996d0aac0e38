import { applicationMutations } from './catalog/applications.js';
import { authorityMutations } from './catalog/authority.js';
import { backboneMutations } from './catalog/backbone.js';
import { clusterMapMutations } from './catalog/cluster-map.js';
import { programMutations } from './catalog/programs.js';
import { lockMutations } from './catalog/locks.js';
import { mapMutations } from './catalog/map.js';
import { cmanMutations } from './catalog/cman.js';
import { durableMutations } from './catalog/durable.js';
import { storageMutations } from './catalog/storage.js';
import { failoverMutations } from './catalog/failover.js';
import { managerMutations } from './catalog/rgmanager.js';
import { fenceMutations } from './catalog/fence.js';
import { linkMutations } from './catalog/links.js';
import { managementMutations } from './catalog/management.js';
import { membershipMutations } from './catalog/membership.js';
import { orderingMutations } from './catalog/ordering.js';
import { packingMutations } from './catalog/packing.js';
import { recoveryMutations } from './catalog/recovery.js';
import { resizeMutations } from './catalog/resize.js';
import { agentMutations } from './catalog/agents.js';
import { resourceTreeMutations } from './catalog/resource-trees.js';
import { readerMutations } from './catalog/readers.js';
import { satelliteGroupMutations } from './catalog/satellite-groups.js';
import { satelliteMutations } from './catalog/satellites.js';
import { serviceMutations } from './catalog/services.js';
import { sessionMutations } from './catalog/sessions.js';
import { wideMutations } from './catalog/wide.js';
import { windowMutations } from './catalog/windows.js';
import type { Mutation } from './mutation.js';

/** Every mutation, in the order of the report. */
export const mutations: readonly Mutation[] = [
  ...orderingMutations,
  ...membershipMutations,
  ...recoveryMutations,
  ...packingMutations,
  ...serviceMutations,
  ...windowMutations,
  ...linkMutations,
  ...failoverMutations,
  ...applicationMutations,
  ...cmanMutations,
  ...fenceMutations,
  ...managerMutations,
  ...agentMutations,
  ...resourceTreeMutations,
  ...resizeMutations,
  ...sessionMutations,
  ...clusterMapMutations,
  ...mapMutations,
  ...durableMutations,
  ...authorityMutations,
  ...storageMutations,
  ...lockMutations,
  ...programMutations,
  ...managementMutations,
  ...satelliteMutations,
  ...satelliteGroupMutations,
  ...readerMutations,
  ...wideMutations,
  ...backboneMutations,
];
