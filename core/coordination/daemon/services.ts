import type { Plugin } from '../../host/plugin.js';
import { coordinationPlugin } from '../engine/index.js';
import type { Composition } from '../../daemon/parts/part.js';

/** Recordings of nodes from before this service do not have the setting. */
export function coordinationServices(daemon: Composition): Plugin[] {
  if (!daemon.config.system.coordination) return [];
  const plugin = coordinationPlugin((id) => daemon.config.nodes.find(({ nodeId }) => nodeId === id));
  const { id, name } = plugin.service;
  const others = daemon.configured.map(({ request }) => request.plugin.service);
  const other = others.find((service) => service.id === id || service.name === name);
  if (other === undefined) return [plugin];
  daemon.log.log(
    'warning',
    `service ${other.name} (id ${other.id}) takes the place of service ${name} (id ${id}), so connect() fails on this node. ` +
      'Give it another id and name, or set system.coordination: no',
  );
  return [];
}
