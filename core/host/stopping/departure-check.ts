import { messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import { withName, type NodeNames } from '../../base/node-list.js';
import { synchronous } from '../../base/synchronous.js';
import {
  REPLICA_CHECK,
  stays,
  type Departure,
  type DepartureAnswer,
  type ServiceAnswer,
} from '../contract/departure.js';
import type { HostedService } from '../hosted-service.js';
import type { ServiceEngine } from '../contract/service-engine.js';

const MAX_OBSTACLE_LENGTH = 500;

/** The answers of a service's replica and of its engine on node `nodeId`, without those that are empty. */
export function answersOf(
  service: HostedService,
  nodeId: number,
  departure: Departure,
  names: NodeNames,
): ServiceAnswer[] {
  const { name, engine } = service;
  if (!service.ready) {
    if (!stays(departure, nodeId)) return [];
    const state = service.state === 'failed' ? 'has failed' : 'has not started';
    return [{ service: name, obstacle: `the service ${state} on node ${withName(nodeId, names)}` }];
  }
  try {
    return service
      .watched('checkDeparture', () => [
        replicaAnswer(service, departure),
        engine.checkDeparture ? synchronous(engine.checkDeparture(departure)) : {},
      ])
      .map(validated)
      .filter(({ obstacle, catchingUp }) => obstacle !== undefined || catchingUp !== undefined)
      .map((answer) => ({ ...answer, service: name }));
  } catch (error) {
    // The hook changes nothing, so the engine need not be isolated.
    rethrowViolation(error);
    const obstacle = `checkDeparture failed on node ${withName(nodeId, names)}: ${messageOf(error)}`;
    return [{ service: name, ...validated({ obstacle }) }];
  }
}

function replicaAnswer({ engine, durability }: HostedService, departure: Departure): DepartureAnswer {
  const inMemory = (engine as { [REPLICA_CHECK]?: ServiceEngine['checkDeparture'] })[REPLICA_CHECK];
  const answer = durability?.checkDeparture(departure) ?? inMemory?.(departure);
  // Other engines only tell about their own node.
  return answer ?? (engine.isTransferring === true ? { obstacle: 'its state is being transferred' } : {});
}

/** A hook in JavaScript that returns `false` or a promise must not pass for a yes. */
function validated(answer: DepartureAnswer): DepartureAnswer {
  if (answer instanceof Promise) answer.catch(() => undefined);
  if (typeof answer !== 'object' || answer === null || answer instanceof Promise)
    throw new Error('it has to return {} or { obstacle }, synchronously');
  const { obstacle, isPermanent, losesState, catchingUp = [], progress } = answer;
  return {
    ...(obstacle !== undefined && {
      obstacle: String(obstacle).slice(0, MAX_OBSTACLE_LENGTH) || 'it gives no reason',
      ...(isPermanent === true && { isPermanent }),
      ...(losesState === true && { losesState }),
    }),
    ...(catchingUp.length > 0 && { catchingUp: catchingUp.map((node) => node >>> 0), progress: Number(progress) || 0 }),
  };
}
