import type { ClusterConfig } from '../daemon/config/model.js';
import { ringNode } from './ring-node.js';
import type { Role } from '../daemon/parts/role.js';
import { isSatellite, satellite } from './satellite.js';

export function roleOf(config: ClusterConfig): Role {
  return isSatellite(config) ? satellite : ringNode;
}
