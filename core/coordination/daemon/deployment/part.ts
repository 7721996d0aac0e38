import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Condition } from '../../../base/conditions.js';
import { messageOf } from '../../../base/errors.js';
import { rethrowViolation } from '../../../base/invariant.js';
import { diskDirectoryOf } from '../../../base/service-disk.js';
import { SERVICE_IDS } from '../../../base/service-table.js';
import { exposurePart } from '../../../daemon/parts/exposure.js';
import { definePart, type Composition, type Part, type PartDefinition } from '../../../daemon/parts/part.js';
import type { CapabilityUser } from '../../../host/capabilities.js';
import { readdir } from '../../../platform/file-system.js';
import { DEPLOYMENTS } from '../../../protocol/deployment.js';
import { DEFINED } from '../../defined/conditions.js';
import { DEPLOYMENT_ACTIONS } from '../../deployment/contract.js';
import type { Deployments } from './deployments.js';

const RETRY_MS = 250;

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
  return definePart(
    'deployment',
    (daemon) => partOf(daemon, { isDevelopment, isReplay: false, awaited }),
    (daemon) => partOf(daemon, { isDevelopment, isReplay: true, awaited }),
  );
}

function partOf(daemon: Composition, mode: Deployments['mode']): DeploymentPart {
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
  let timer: NodeJS.Timeout | undefined;
  const exposure = (): string | undefined => daemon.find(exposurePart)?.reason();
  const loadUnlessExposed = async (): Promise<void> => {
    if (exposure() === undefined) return load();
    // A reload or the switch to a key ends that.
    timer = setTimeout(() => void loadUnlessExposed(), RETRY_MS).unref();
  };
  let withheld: string[] = [];
  const conditions = (): Condition[] => {
    const problem = withheld.length > 0 ? exposure() : undefined;
    return problem === undefined
      ? []
      : withheld.map((name) => DEFINED.raise('deployment-not-running', { name, problem }));
  };
  return {
    deployments,
    conditions,
    capabilities: { [DEPLOYMENT_ACTIONS]: (user: CapabilityUser) => loaded!.effectsFor(user) },
    control: { deploy: async (request, caller) => (await deployments()).requests.answer(request, caller) },
    start: async () => {
      const { node, config } = daemon;
      const hasFiles = existsSync(join(config.system.stateDir, diskDirectoryOf(DEPLOYMENTS, node.nodeId)));
      const isWanted = hasFiles || config.system.manageConfig || mode.awaited.length > 0;
      // A user's plugin may have the name.
      if (!isWanted || node.host.service(DEPLOYMENTS) !== undefined) return;
      if (hasFiles && exposure() !== undefined) withheld = await unloadedStates(daemon);
      for (const { text } of conditions()) daemon.log.log('error', text);
      await loadUnlessExposed();
    },
    stop: () => clearTimeout(timer),
  };
}

/** The users' services that have a state on this node and do not run. The log that names the deployed ones is not open. */
async function unloadedStates({ config, node }: Composition): Promise<string[]> {
  const suffix = diskDirectoryOf('', node.nodeId);
  const files = await readdir(config.system.stateDir).catch(() => []);
  return files
    .flatMap((file) => (file.endsWith(suffix) ? file.slice(0, -suffix.length) : []))
    .filter((name) => name !== DEPLOYMENTS && !Object.hasOwn(SERVICE_IDS, name) && !node.host.service(name));
}
