import { nodeList, type NodeNames } from '../../../base/node-list.js';
import { stays, type Departure, type DepartureAnswer } from '../../../host/contract/departure.js';
import type { Roles } from './election.js';

/**
 * A ring that loses both gateways together leaves the other rings, so planned work takes them in turn. A ring with one possible
 * gateway has accepted that interruption, and after a failure the members elect new ones.
 *
 * @param isComplete all listed nodes that stay are on the ring, so no further gateway will come
 */
export function checkGateways(
  departure: Departure,
  roles: Roles,
  isComplete: boolean,
  names: NodeNames,
): DepartureAnswer {
  const { elected, gateways, followed = [], isAlone } = roles;
  const remains = (node: number): boolean => stays(departure, node);
  if (departure.kind === 'failure' || isAlone || gateways.every(remains) || followed.some(remains)) return {};
  if (elected.length < 2 && isComplete) return {};
  return {
    obstacle: `the ring has no working gateway besides ${nodeList(
      gateways.filter((node) => !remains(node)),
      names,
    )}`,
  };
}
