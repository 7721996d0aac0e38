import { DEPLOYMENTS_SERVICE_ID } from '../../../base/service-table.js';
import { engineModule } from '../../../host/contract/engine-module.js';
import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import { DEPLOYMENTS } from '../../../client/protocol/deployment.js';
import { DEPLOYMENT_STORE } from '../../../host/contract/roles.js';
import { DEPLOYMENT_ACTIONS, type DeploymentNode } from './contract.js';
import { DeploymentEngine } from './engine.js';
import { DEPLOYMENT_ENGINE } from './token.js';

export function deploymentPlugin(node: DeploymentNode): Plugin {
  return definePlugin({
    name: DEPLOYMENTS,
    version: '1.0.0',
    sdk: 1,
    service: { id: DEPLOYMENTS_SERVICE_ID, name: DEPLOYMENTS },
    carriesCommands: true,
    module: engineModule({
      uses: { actions: DEPLOYMENT_ACTIONS },
      provides: [DEPLOYMENT_ENGINE, DEPLOYMENT_STORE],
      create: (context, { actions }) => new DeploymentEngine(context, node, actions),
    }),
    monitoring: {
      status: ({ current, loader }: DeploymentEngine) => ({
        fields: current.services.size > 0 ? { services: current.services.size } : {},
        conditions: loader.conditions,
      }),
    },
  });
}
