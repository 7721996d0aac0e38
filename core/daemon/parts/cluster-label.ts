import { createHash } from 'node:crypto';
import type { ClusterConfig } from '../config/model.js';
import type { ClusterIdentity } from '../../client/protocol/sessions.proto.js';
import { CLUSTER_LABEL, provide } from '../../host/contract/capabilities.js';
import { definePurePart, type Part, type PartContext } from './part.js';
import { actionsPart, type ActionsPart } from './services.js';

type ClusterLabel = Pick<ClusterIdentity, 'name' | 'configuration'>;

/** The directives that say which nodes meet where. They count as written, because the address of a host name may change. */
const MEMBERSHIP =
  /^nodelist\.node\.\d+\.(nodeid|ring\d_addr)$|^totem\.interface\..*(mcastport|mcastaddr|bindnetaddr)$/;

/** The capability `clusterLabel`, by which a client recognizes a node that has lost its state. */
export const clusterLabelPart = definePurePart('cluster label', {
  uses: { actions: actionsPart },
  create: (daemon, { actions }) => {
    const { stateDir, standardDirs } = daemon.config.system;
    // The label must not change when the state moves from one standard directory to the other.
    return clusterLabel(daemon, actions, standardDirs?.corosync ?? stateDir);
  },
});

export function clusterLabel(daemon: PartContext, { actions: { keys } }: ActionsPart, stateDir: string): Part {
  let last: { config: ClusterConfig; key: string | undefined; label: ClusterLabel } | undefined;
  const current = (): ClusterLabel => {
    const [{ config }, key] = [daemon, keys?.wanted];
    if (last?.config === config && last.key === key) return last.label;
    const name = config.totem.clusterName;
    const members = config.entries
      .filter(({ path }) => MEMBERSHIP.test(path))
      .map(({ path, value }) => `${path}=${String(value)}`);
    const text = JSON.stringify([name, key, stateDir, members.sort()]);
    last = {
      config,
      key,
      label: { name, configuration: createHash('sha256').update(text).digest('hex').slice(0, 16) },
    };
    return last.label;
  };
  return { capabilities: provide(CLUSTER_LABEL, () => current) };
}
