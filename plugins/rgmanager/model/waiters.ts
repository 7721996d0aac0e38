import type { Cluster } from './cluster.js';
import type { Placement } from './placement.js';
import { nodesIn, type ServiceRecord } from './state.js';

/** Answers the service's request, if it has come to an end or cannot go on. */
export function answerWaiter(cluster: Cluster, placement: Placement, record: ServiceRecord): void {
  const { waiter, state, owner, reason, policy } = record;
  if (waiter === undefined) return;
  const { action, from } = waiter;
  const { name } = policy;
  const answer = cluster.answer.bind(cluster, record);
  const lost = cluster.holdersOf(record).find((nodeId) => !cluster.isPresent(nodeId));
  if (lost !== undefined && (lost === owner || owner === 0)) {
    const text = `${cluster.nameOf(lost)} may still run it, and is not fenced`;
    if (action === 'disable') answer('warning', `${name} is disabled, but ${text}`);
    else answer('fencing', `${name} must wait: ${text}`);
  } else if (state === 'failed') {
    answer('aborted', `${name} is failed, because ${reason}. Make sure that it has stopped, then disable it`);
  } else if (action === 'disable' || action === 'stop') {
    if (owner !== 0 || nodesIn(record.copies).some((nodeId) => nodeId in record.tasks)) return;
    if (record.unverified !== undefined) answer('warning', `${name} is ${state}, but ${record.unverified}`);
    else answer('success', `${name} is ${state}`);
  } else if (state === 'started') {
    if (owner in record.tasks) return;
    const text = `${name} runs on ${cluster.nameOf(owner)}`;
    if (action === 'convalesce') answer(record.partial ? 'failure' : 'success', text);
    else if ((action === 'relocate' || action === 'migrate') && owner === from)
      answer('originalOwner', `${text} as before, because ${reason}`);
    else answer('success', text);
  } else if (owner === 0) {
    if (record.held !== undefined || state === 'disabled') return answer('failure', `${name} is ${state}: ${reason}`);
    const obstacle = placement.obstacle(record) ?? placement.noNodeObstacle(record);
    if (obstacle.isBrief !== true) answer(obstacle.code, `${name} cannot start yet: ${obstacle.text}`);
  }
}
