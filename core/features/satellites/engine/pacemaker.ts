import type { Clock } from '../../../base/clock.js';
import { KNOWN_GROUPS } from '../../../base/known-groups.js';
import { RateLimit } from '../../../base/log-limits.js';
import type { Logger } from '../../../base/logger.js';

/** The groups of Pacemaker's daemons, which add the node of each member to the CIB. `pacemakerd` has one only in older releases. */
const GROUPS = [KNOWN_GROUPS.pacemakerController, KNOWN_GROUPS.pacemakerFencer, 'cib\0', 'attrd\0', 'pacemakerd\0'];

/** Pacemaker finds no satellite among the ring's members. It would count that node as unclean, and start no resource anywhere. */
export function pacemakerFilter(clock: Clock, log: Logger): (group: string) => boolean {
  const limit = new RateLimit(1);
  return (group) => {
    if (!GROUPS.includes(group)) return false;
    const text =
      `Pacemaker cannot run on a satellite, so a join of its group ${group.slice(0, -1)} is refused: ` +
      'disable pacemaker.service on this machine, and use Pacemaker Remote (pacemaker_remote.service)';
    if (limit.admits('', clock.now())) log.log('error', text);
    return true;
  };
}
