import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../../base/errors.js';
import { rethrowViolation } from '../../../../base/invariant.js';
import { withName } from '../../../../base/node-list.js';
import { diskDirectoryOf } from '../../../../base/service-disk.js';
import {
  definePart,
  type PartContext,
  type Part,
  type PartDefinition,
  type Injected,
} from '../../../../daemon/parts/part.js';
import { provide, type CapabilityUser } from '../../../../host/contract/capabilities.js';
import { DEPLOYMENTS } from '../../../../client/protocol/deployment.js';
import { DEPLOYMENT_ACTIONS } from '../../deployment/contract.js';
import { capabilitiesPart, portsPart } from '../../../../daemon/parts/machine.js';
import { recorderPart } from '../../../../daemon/parts/recorder.js';
import type { Deployments } from './deployments.js';

const USES = { recorder: recorderPart, ports: portsPart, capabilities: capabilitiesPart };
export type DeploymentUses = Injected<typeof USES>;

export interface DeploymentPart extends Part {
  deployments(): Promise<Deployments>;
}

/**
 * `chorale service deploy`. A node that accepts deployments runs their service from its start. If the first deployment loaded it,
 * a node that was down then would look as if it had lost its disk, and could not tell that it lacks a service.
 */
export const deploymentPart = partFor(false);
/** A development node accepts deployments without `system.manage_config`. */
export function developmentDeploymentPart(awaited: readonly string[]): PartDefinition<DeploymentPart> {
  return { ...partFor(true, awaited), token: deploymentPart.token };
}

function partFor(isDevelopment: boolean, awaited: readonly string[] = []): PartDefinition<DeploymentPart> {
  return definePart('deployment', {
    uses: USES,
    create: (daemon, uses) => partOf(daemon, uses, { isDevelopment, isReplay: false, awaited }),
    replay: { uses: USES, create: (daemon, uses) => partOf(daemon, uses, { isDevelopment, isReplay: true, awaited }) },
  });
}

function partOf(daemon: PartContext, uses: DeploymentUses, mode: Deployments['mode']): DeploymentPart {
  let loaded: Deployments | undefined;
  const deployments = async (): Promise<Deployments> => {
    const { Deployments } = await import('./deployments.js');
    return (loaded ??= new Deployments(daemon, uses, mode));
  };
  const load = (): Promise<void> =>
    deployments()
      .then((all) => all.load())
      .catch((error: unknown) => {
        rethrowViolation(error);
        daemon.log.log(
          'error',
          `Node ${withName(daemon.node.nodeId, daemon.log)} runs no deployed service: ${messageOf(error)}`,
        );
      });
  return {
    deployments,
    capabilities: provide(DEPLOYMENT_ACTIONS, (user: CapabilityUser) => loaded!.effectsFor(user)),
    control: { deploy: async (request, caller) => (await deployments()).requests.answer(request, caller) },
    start: async () => {
      const { node, config } = daemon;
      const hasFiles = existsSync(join(config.system.stateDir, diskDirectoryOf(DEPLOYMENTS, node.nodeId)));
      // A user's plugin may have the name.
      if (
        (hasFiles || config.system.manageConfig || mode.awaited.length > 0) &&
        node.host.service(DEPLOYMENTS) === undefined
      )
        await load();
    },
  };
}
