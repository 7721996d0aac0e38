import type { HostCheck } from 'chorale/sdk/cli';
import { CLUSTER_DOCUMENT_KEY, FENCING_DOCUMENT_KEY, childrenOf, parseClusterDocument } from 'chorale/sdk/engine';
import type { DirectivePath } from 'chorale/sdk/engine';

const HOST_TIMEOUT: DirectivePath = 'totem.host_timeout';
const TWO_NODE: DirectivePath = 'quorum.two_node';
const PROVIDER: DirectivePath = 'quorum.provider';
const BOTH_SIDES =
  'the cluster has no fencing, and both sides of a partition stay quorate and run the applications; ' +
  'use a majority or a quorum device, or run "chorale fence add"';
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
  if (isAlone || hasFencing) return { errors: [], warnings: [] };
  if (keys.get(PROVIDER) === undefined || Number(keys.get(TWO_NODE)) > 0) return { errors: [], warnings: [BOTH_SIDES] };
  return { errors: [], warnings: Number(keys.get(HOST_TIMEOUT)) > 0 ? [] : [UNPROTECTED] };
};

export default hostCheck;
