import { SHARED_SERVICE_ID, USER_SERVICE_IDS_TEXT } from '../../base/service-table.js';
import { PluginError } from '../contract/errors.js';
import type { Plugin } from '../contract/plugin.js';
import { tagOf } from '../router.js';

/** The capabilities a plugin provides: its service by name, and what its manifest lists. */
export function provided(plugin: Plugin): readonly string[] {
  return [plugin.service.name, ...(plugin.provides ?? [])];
}

/**
 * Sorts plugins so that each follows those that it requires, and otherwise keeps their order. `present` are already loaded; `ofNode`
 * are the node's own capabilities. Throws a PluginError on a conflict, an unmet requirement or a cycle.
 */
export function loadOrder<T extends { readonly plugin: Plugin }>(
  added: readonly T[],
  present: readonly Plugin[],
  ofNode: readonly string[] = [],
): T[] {
  const all = [...present, ...added.map((request) => request.plugin)];
  checkConflicts(all);
  const provider = new Map<string, Plugin>();
  for (const plugin of all) for (const name of provided(plugin)) provider.set(name, plugin);

  const ordered: T[] = [];
  const done = new Set<Plugin>(present);
  const requestOf = new Map(added.map((request) => [request.plugin, request]));

  const visit = (plugin: Plugin, path: readonly Plugin[]): void => {
    if (done.has(plugin)) return;
    if (path.includes(plugin)) {
      const cycle = [...path.slice(path.indexOf(plugin)), plugin].map((one) => one.name).join(' -> ');
      throw new PluginError(
        'PLUGIN_CYCLE',
        `plugins have a circular dependency: ${cycle}. Remove one of the requirements.`,
      );
    }
    for (const name of plugin.requires ?? []) {
      const found = provider.get(name);
      if (found === undefined && ofNode.includes(name)) continue;
      if (found === undefined) {
        const known = [...provider.keys(), ...ofNode].join(', ') || 'nothing';
        throw new PluginError(
          'PLUGIN_UNKNOWN_REQUIREMENT',
          `plugin ${plugin.name} requires "${name}", which this node does not provide (available: ${known}). ` +
            'Load the plugin that provides it, or correct the name in requires.',
        );
      }
      visit(found, [...path, plugin]);
    }
    done.add(plugin);
    ordered.push(requestOf.get(plugin)!);
  };
  for (const request of added) visit(request.plugin, []);
  return ordered;
}

/** Throws a PluginError if the plugin needs a ring extension that is not `available`. */
export function checkRingExtensions({ name, ringExtensions = [] }: Plugin, available: readonly string[]): void {
  const missing = ringExtensions.find((extension) => !available.includes(extension));
  if (missing === undefined) return;
  throw new PluginError(
    'PLUGIN_UNKNOWN_REQUIREMENT',
    `plugin ${name} requires the ring extension "${missing}", but this node's ring has: ${available.join(', ') || 'none'}. ` +
      'Load the plugin on another kind of node, or correct the name in ringExtensions.',
  );
}

function checkConflicts(plugins: readonly Plugin[]): void {
  const ids = new Map<number, Plugin>();
  const tags = new Map<number, string>();
  const names = new Map<string, Plugin>();
  const capabilities = new Map<string, Plugin>();
  for (const plugin of plugins) {
    const { id, name } = plugin.service;
    const sameId = ids.get(id);
    if (sameId !== undefined) {
      throw new PluginError(
        'PLUGIN_ID_TAKEN',
        `service id ${id} of plugin ${plugin.name} is already used by plugin ${sameId.name} (service ${sameId.service.name}). ` +
          `Change the id of one of them on all nodes, or load only one. Ids ${USER_SERVICE_IDS_TEXT} are free for third-party plugins.`,
      );
    }
    if (id !== SHARED_SERVICE_ID) ids.set(id, plugin);
    const sameName = names.get(name);
    if (sameName !== undefined) {
      throw new PluginError(
        'PLUGIN_NAME_TAKEN',
        `the service name "${name}" of plugin ${plugin.name} is already used by plugin ${sameName.name}. Load one of them only.`,
      );
    }
    names.set(name, plugin);
    const sameTag = id === SHARED_SERVICE_ID ? tags.get(tagOf(id, name)) : undefined;
    if (sameTag !== undefined) {
      throw new PluginError(
        'PLUGIN_NAME_TAKEN',
        `the names of the services ${sameTag} and ${name} have the same hash, by which their messages are routed. Rename one.`,
      );
    }
    if (id === SHARED_SERVICE_ID) tags.set(tagOf(id, name), name);
    for (const capability of provided(plugin)) {
      const sameCapability = capabilities.get(capability);
      if (sameCapability !== undefined) {
        throw new PluginError(
          'PLUGIN_CAPABILITY_TAKEN',
          `plugins ${sameCapability.name} and ${plugin.name} both provide "${capability}". Load one of them only.`,
        );
      }
      capabilities.set(capability, plugin);
    }
  }
}
