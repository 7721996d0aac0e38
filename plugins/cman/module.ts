import {
  capability,
  defineModule,
  tokens,
  type ClusterConf,
  type ConfigurationView,
  type PluginContext,
} from 'chorale/sdk/engine';
import { CmanEngine } from './engine.js';
import { documentOf } from './model/document-of.js';

const CLUSTER_CONF = capability<ClusterConf>('cluster-conf');

/** The engine serves libccs from the same `ClusterConf` that other plugins get by requiring `cluster-conf`. */
export const cmanModule = defineModule(({ bind }) => {
  bind(CLUSTER_CONF)
    .toResolvedValue((keys: ConfigurationView) => ({ read: () => documentOf(keys) }), [capability('configuration')])
    .inSingletonScope();
  bind(tokens.ServiceEngine)
    .toResolvedValue(
      (context: PluginContext, clusterConf: ClusterConf) => new CmanEngine(context, clusterConf),
      [tokens.Context, CLUSTER_CONF],
    )
    .inSingletonScope();
});
