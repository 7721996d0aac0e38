import { CLUSTER_DOCUMENT_KEY, parseClusterDocument } from '../../base/cluster-document.js';
import { NODE } from '../../client/protocol/node-conditions.js';
import { PROCESS_GROUPS } from '../../host/contract/roles.js';
import { findProcess } from '../../platform/find-process.js';
import { DUTIES, type Duty } from '../config/cluster-conf/duties.js';
import type { ClusterConfig } from '../config/model.js';
import { definePart, type Part } from './part.js';

/** Warns if a cluster.conf has fence devices or services, and the program to which they were left does not run. */
export const dutiesPart = definePart('duties', {
  create: (daemon): Part => {
    let asked = dutiesOf(daemon.config);
    const isDone = ({ service, original, groups }: Duty): boolean => {
      const { host } = daemon.node;
      const hasGroup = (group: string): boolean => Boolean(host.engine(PROCESS_GROUPS)?.nodesOf(group).length);
      return host.service(service) !== undefined || groups.some(hasGroup) || findProcess(original) !== undefined;
    };
    return {
      configChanged: (config) => void (asked = dutiesOf(config)),
      conditions: () =>
        asked
          .filter((duty) => !isDone(duty))
          .map(({ consequence, element, original, plugin }) =>
            NODE.raise('config-unserved', { consequence, element, original, plugin }),
          ),
    };
  },
});

function dutiesOf({ entries }: ClusterConfig): Duty[] {
  const document = entries.find(({ path }) => path === CLUSTER_DOCUMENT_KEY)?.value;
  if (typeof document !== 'string') return [];
  const root = parseClusterDocument(document);
  return DUTIES.filter((duty) => duty.isAskedBy(root));
}
