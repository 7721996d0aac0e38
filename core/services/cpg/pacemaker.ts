import { nodeList, type NodeNames } from '../../base/node-list.js';
import { stays, type Departure, type DepartureAnswer } from '../../host/contract/departure.js';

/** A rebooted node is a member before its Pacemaker has started, and can take no resources until then. */
export function checkPacemaker(
  controllers: readonly number[],
  departure: Departure,
  names: NodeNames,
): DepartureAnswer {
  if (departure.kind !== 'stop' || controllers.length === 0) return {};
  if (controllers.some((node) => stays(departure, node))) return {};
  return { obstacle: `Pacemaker runs only on ${nodeList(controllers, names)}; start it on another node` };
}
