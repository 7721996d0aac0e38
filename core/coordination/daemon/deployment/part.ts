import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../base/errors.js';
import { rethrowViolation } from '../../../base/invariant.js';
import { diskDirectoryOf } from '../../../base/service-disk.js';
import { DEPLOYMENTS_SERVICE_ID } from '../../../base/service-table.js';
import { definePart } from '../../../daemon/parts/part.js';
import type { Composition, Part, PartDefinition } from '../../../daemon/parts/part.js';
import type { CapabilityUser } from '../../../host/capabilities.js';
import { DEPLOYMENTS } from '../../../protocol/deployment.js';
import { DEPLOYMENT_EFFECTS } from '../../deployment/contract.js';
import type { Deployments } from './deployments.js';

export interface DeploymentPart extends Part {
  deployments(): Promise<Deployments>;
}

/**
 * `chorale service deploy`. A node loads the code and the service only once it has their files, or an operator or another member
 * needs them, so a cluster without deployments pays nothing.
 */
export const deploymentPart = partFor(false);
/** A development node accepts deployments without `system.manage_config`. */
export const developmentDeploymentPart = { ...partFor(true), token: deploymentPart.token };

function partFor(isDevelopment: boolean): PartDefinition<DeploymentPart> {
  return definePart(
    'deployment',
    (daemon) => partOf(daemon, { isDevelopment, isReplay: false }),
    (daemon) => partOf(daemon, { isDevelopment, isReplay: true }),
  );
}

function partOf(daemon: Composition, mode: { isDevelopment: boolean; isReplay: boolean }): DeploymentPart {
  let loaded: Deployments | undefined;
  const deployments = async (): Promise<Deployments> => {
    const { Deployments } = await import('./deployments.js');
    return (loaded ??= new Deployments(daemon, mode));
  };
  const load = (): Promise<void> =>
    deployments()
      .then((all) => all.load())
      .catch((error: unknown) => {
        rethrowViolation(error);
        daemon.log.log('error', `Node ${daemon.node.nodeId} runs no deployed service: ${messageOf(error)}`);
      });
  const follow = (): void => {
    const { node, config } = daemon;
    if (!config.system.manageConfig || node.host.service(DEPLOYMENTS) !== undefined) return;
    if (node.members.some((member) => node.host.servicesOf(member)?.has(DEPLOYMENTS_SERVICE_ID))) void load();
  };
  return {
    deployments,
    capabilities: { [DEPLOYMENT_EFFECTS]: (user: CapabilityUser) => loaded!.effectsFor(user) },
    control: { deploy: async (request, caller) => (await deployments()).requests.answer(request, caller) },
    start: async () => {
      const { node, config } = daemon;
      node.onSynchronized(follow);
      const hasFiles = existsSync(join(config.system.stateDir, diskDirectoryOf(DEPLOYMENTS, node.nodeId)));
      // A plugin for an earlier release may have the name.
      if (hasFiles && node.host.service(DEPLOYMENTS) === undefined) await load();
    },
  };
}
