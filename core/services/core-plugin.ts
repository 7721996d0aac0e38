import { definePlugin, type Plugin } from '../host/contract/plugin.js';

/** The manifest of a service that is part of the daemon, and so has no name or version of its own. */
export function corePlugin(
  id: number,
  name: string,
  manifest: Omit<Plugin, 'name' | 'version' | 'sdk' | 'service'>,
): Plugin {
  return definePlugin({ name, version: '1.0.0', sdk: 1, service: { id, name }, ...manifest });
}
