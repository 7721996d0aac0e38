import type { Plugin } from '../../../host/contract/plugin.js';
import { coordinationPlugin } from '../engine/index.js';
import { unlessDisplaced } from '../../../daemon/parts/displaceable.js';
import type { PartContext } from '../../../daemon/parts/part.js';

/** Recordings of nodes from before this service do not have the setting. */
export function coordinationServices(daemon: PartContext): Plugin[] {
  if (!daemon.config.system.coordination) return [];
  const plugin = coordinationPlugin((id) => daemon.config.nodes.find(({ nodeId }) => nodeId === id));
  const consequence = 'connect() fails on this node. Give it another id and name, or set system.coordination: no';
  return unlessDisplaced(daemon, plugin, consequence);
}
