import type { HostCheck } from 'chorale/sdk/cli';
import { configuredVoting, listsService, overlapOf } from 'chorale/sdk/internal';
import type { DirectivePath } from 'chorale/sdk/engine';
import { runsOnBothSides } from './both-sides.js';

const HOST_TIMEOUT: DirectivePath = 'totem.host_timeout';
const PROVIDER: DirectivePath = 'quorum.provider';
const DEVICE = 'quorum.device.model';
const BOTH_SIDES =
  'the cluster has no fencing, and both sides of a partition stay quorate and run the applications; ' +
  'use a majority or a quorum device, or run "chorale fence add"';
const UNPROTECTED =
  'the cluster has neither fencing nor leases, so a node that hangs or is cut off may stay active after a takeover; ' +
  `run "chorale fence add", or set ${HOST_TIMEOUT}`;

/** `chorale amf` warns too, but a file that the daemon reads passes no command. */
const hostCheck: HostCheck = async (keys) => {
  const isAlone = keys.keys('nodelist.node.1.').length === 0;
  if (isAlone || listsService(keys, 'chorale/fence')) return { errors: [], warnings: [] };
  const overlap = overlapOf(configuredVoting(keys));
  if (runsOnBothSides(keys.get(PROVIDER) !== undefined, overlap?.setting))
    return { errors: [], warnings: [BOTH_SIDES] };
  // With a quorum device, holder leases take the place of ring leases.
  const hasLeases = Number(keys.get(HOST_TIMEOUT)) > 0 || keys.get(DEVICE) !== undefined;
  return { errors: [], warnings: hasLeases ? [] : [UNPROTECTED] };
};

export default hostCheck;
