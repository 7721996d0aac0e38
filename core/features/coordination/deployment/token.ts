import { DEPLOYMENTS } from '../../../client/protocol/deployment.js';
import { capability } from '../../../host/contract/tokens.js';
import type { DeploymentEngine } from './engine.js';

export const DEPLOYMENT_ENGINE = capability<DeploymentEngine>(DEPLOYMENTS);
