import { CommandError, usage, withControl, type DaemonChoice } from '../../../client/command/context.js';
import type { Overview } from '../../../client/protocol/overview.js';
import type { Cluster } from '../client/index.js';
import { withCluster } from './with-cluster.js';

/** The control socket is closed to users of an `access` section, and missing in a container. */
const NO_CONTROL = ['CS_ERR_ACCESS', 'CS_ERR_LIBRARY'];

/** For a running service. A daemon of 0.7.0 tells it only by these fields. */
export function isDefined({ plugins }: Overview, name: string): boolean {
  const { isDefined: isMarked = false, fields = [] } = plugins.find(({ service }) => service === name) ?? {};
  return isMarked || ['version', 'keys'].every((wanted) => fields.some((field) => field.name === wanted));
}

/** Whether `defineService` has created a running service. Undefined if the status does not say, as on a satellite. */
export async function isDefinedService(choice: DaemonChoice, name: string): Promise<boolean | undefined> {
  const overview = await withControl(choice, (control) => control.overview()).catch((error: unknown) => {
    if (!(error instanceof CommandError && NO_CONTROL.includes(error.code!))) throw error;
  });
  const isRunning = overview?.status.services.some(({ service, state }) => service === name && state === 'running');
  return isRunning ? isDefined(overview!, name) : undefined;
}

/** `withCluster` for a defined service. Another kind of service is refused, because it would take the requests for its own. */
export async function withDefinedService<T>(
  choice: DaemonChoice,
  name: string,
  work: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  if ((await isDefinedService(choice, name)) === false)
    throw usage(`service ${name} is not one that defineService has created: see "chorale service list"`);
  return withCluster(choice, work, 'chorale');
}
