import { engineModule, tokens, type ConfigurationView } from 'chorale/sdk/engine';
import { CLUSTER_PORTS, DEVICE_VOTES, QUORUM_PROVIDER } from 'chorale/sdk/internal';
import { CmanEngine } from './engine.js';
import { documentOf } from './model/document-of.js';

export const cmanModule = engineModule({
  // The engine serves libccs from the same `ClusterConf` that other plugins get.
  bindings: ({ bind }) =>
    void bind(tokens.ClusterConf)
      .toResolvedValue((keys: ConfigurationView) => ({ read: () => documentOf(keys) }), [tokens.Configuration])
      .inSingletonScope(),
  uses: { clusterConf: tokens.ClusterConf },
  provides: [QUORUM_PROVIDER, DEVICE_VOTES, CLUSTER_PORTS],
  create: (context, { clusterConf }) => new CmanEngine(context, clusterConf),
});
