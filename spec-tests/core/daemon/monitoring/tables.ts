import type { ConditionDefinition } from '../../../../core/base/conditions.js';
import { DEFINED } from '../../../../core/features/coordination/defined/conditions.js';
import { QUEUES } from '../../../../core/features/coordination/engine/queues/conditions.js';
import { MANAGEMENT } from '../../../../core/features/management/engine/conditions.js';
import { MEMBERSHIP, NETWORK, NODE, WORKLOADS } from '../../../../core/client/protocol/node-conditions.js';
import { REPLICATION } from '../../../../core/replication/conditions.js';
import { RINGS } from '../../../../core/features/rings/protocol/conditions.js';
import { CPG } from '../../../../core/services/cpg/conditions.js';
import { MAINTENANCE_CONDITIONS } from '../../../../core/services/maintenance/conditions.js';
import { SUPERVISION } from '../../../../core/sdk/supervision/conditions.js';
import { AMF } from '../../../../plugins/amf/conditions.js';
import { CMAN } from '../../../../plugins/cman/conditions.js';
import { QUORUM_DISK } from '../../../../plugins/cman/qdisk/conditions.js';
import { FENCE } from '../../../../plugins/fence/conditions.js';
import { RGMANAGER } from '../../../../plugins/rgmanager/conditions.js';

type Table = { readonly rows: Readonly<Record<string, ConditionDefinition>> };

/** All tables of the product, by their section in the manual. */
export const SECTIONS: Readonly<Record<string, readonly Table[]>> = {
  Applications: [WORKLOADS, SUPERVISION],
  'Quorum and membership': [MEMBERSHIP, CMAN],
  'The quorum disk': [QUORUM_DISK],
  Maintenance: [MAINTENANCE_CONDITIONS],
  'This node': [NODE, MANAGEMENT, CPG],
  'Replicated and durable state': [REPLICATION],
  AMF: [AMF],
  'Defined services': [DEFINED],
  'Work queues': [QUEUES],
  Fencing: [FENCE],
  'Several rings': [RINGS],
  'The resource manager': [RGMANAGER],
  Network: [NETWORK],
};

export const rowsIn = (tables: readonly Table[]) =>
  tables.flatMap(({ rows }) => Object.entries(rows).map(([code, row]) => ({ code, ...row })));

export const ROWS = rowsIn(Object.values(SECTIONS).flat());
