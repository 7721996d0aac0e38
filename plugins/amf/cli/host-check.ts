import type { HostCheck } from 'chorale/sdk/cli';
import { CLUSTER_DOCUMENT_KEY, FENCING_DOCUMENT_KEY, childrenOf, parseClusterDocument } from 'chorale/sdk/engine';
import type { DirectivePath } from 'chorale/sdk/engine';

const HOST_TIMEOUT: DirectivePath = 'totem.host_timeout';
const UNPROTECTED =
  'the cluster has neither fencing nor leases, so a node that hangs or is cut off may stay active after a takeover; ' +
  `run "chorale fence add", or set ${HOST_TIMEOUT}`;

/** `chorale amf` warns too, but a file that the daemon reads passes no command. */
const hostCheck: HostCheck = async (keys) => {
  const document = keys.get(CLUSTER_DOCUMENT_KEY);
  const hasFencing =
    typeof document === 'string'
      ? childrenOf(childrenOf([parseClusterDocument(document)], 'fencedevices'), 'fencedevice').length > 0
      : keys.get(FENCING_DOCUMENT_KEY) !== undefined;
  const isAlone = keys.keys('nodelist.node.1.').length === 0;
  return { errors: [], warnings: isAlone || hasFencing || Number(keys.get(HOST_TIMEOUT)) > 0 ? [] : [UNPROTECTED] };
};

export default hostCheck;
