import type { ConfigurationView } from '../../../core/base/configuration.js';
import type { Plugin } from '../../../core/host/contract/plugin.js';
import { wrapEngine } from '../wrap-engine.js';
import { UnleasedCluster } from './unleased-cluster.js';

const SETTING = 'ais.require_quorum';
const WITH_SETTING = ['ckpt', 'evt', 'lck', 'msg'];

/**
 * A cluster whose nodes run only the listed plugins. Unless they include a provider of quorum, every partition is quorate. The SA Forum
 * services have `require_quorum: no`, unless the test gives a value.
 */
export class MinimalCluster extends UnleasedCluster {
  protected override allPlugins(listed: readonly Plugin[]): readonly Plugin[] {
    return listed.map((plugin) => (WITH_SETTING.includes(plugin.service.name) ? withoutQuorum(plugin) : plugin));
  }
}

/** Gives an SA Forum service `require_quorum: no`, unless the node's configuration has a value. */
export function withoutQuorum(plugin: Plugin): Plugin {
  const viewOf = (given: ConfigurationView | undefined): ConfigurationView => ({
    get: (key) => given?.get(key) ?? (key === SETTING ? 'no' : undefined),
    keys: (prefix) => given?.keys(prefix) ?? [],
    follow: (prefix, changed) => given?.follow(prefix, changed),
  });
  return wrapEngine(plugin, (context, create) => create({ ...context, configuration: viewOf(context.configuration) }));
}
