import { ServiceTurns, TurnScheduler } from '../../../host/turns/scheduler.js';
import { nodeClock } from '../../../platform/node-clock.js';

/** The turns of operators' questions. A recording omits those, so they must not use the node's own scheduler. */
export const operatorTurns = new ServiceTurns(new TurnScheduler(nodeClock));
