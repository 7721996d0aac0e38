import type { ConditionDefinition } from '../../core/base/conditions.js';
import { DEFINED } from '../../core/coordination/defined/conditions.js';
import { QUEUES } from '../../core/coordination/engine/queues/conditions.js';
import { MANAGEMENT } from '../../core/management/engine/conditions.js';
import { MEMBERSHIP, NETWORK, NODE, WORKLOADS } from '../../core/protocol/node-conditions.js';
import { REPLICATION } from '../../core/replication/conditions.js';
import { RINGS } from '../../core/rings/protocol/conditions.js';
import { CPG } from '../../core/services/cpg/conditions.js';
import { MAINTENANCE_CONDITIONS } from '../../core/services/maintenance/conditions.js';
import { SUPERVISION } from '../../core/supervision/conditions.js';
import { AMF } from '../../plugins/amf/conditions.js';
import { FENCE } from '../../plugins/fence/conditions.js';
import { RGMANAGER } from '../../plugins/rgmanager/conditions.js';

type Table = { readonly rows: Readonly<Record<string, ConditionDefinition>> };

/** All tables of the product, by their section in the manual. */
export const SECTIONS: Readonly<Record<string, readonly Table[]>> = {
  Applications: [WORKLOADS, SUPERVISION],
  'Quorum and membership': [MEMBERSHIP],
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
