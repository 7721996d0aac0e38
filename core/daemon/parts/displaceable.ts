import type { Plugin } from '../../host/contract/plugin.js';
import type { PartContext } from './part.js';

/**
 * A built-in service, unless a configured plugin has its name or id. The manual does not reserve the name.
 * @param consequence ends the warning, with the remedy
 */
export function unlessDisplaced(daemon: PartContext, plugin: Plugin, consequence: string): Plugin[] {
  const { id, name } = plugin.service;
  const others = daemon.configured.map(({ request }) => request.plugin.service);
  const other = others.find((service) => service.id === id || service.name === name);
  if (other === undefined) return [plugin];
  daemon.log.log(
    'warning',
    `service ${other.name} (id ${other.id}) takes the place of service ${name} (id ${id}), so ${consequence}`,
  );
  return [];
}
