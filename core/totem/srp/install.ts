import { deliverInOrder, deliverRest } from './delivery.js';
import type { ExcludedNodes } from './excluded-nodes.js';
import type { Recovery } from './recovery.js';
import type { RingState } from './ring-state.js';
import { before, later } from './sequence.js';

/**
 * Enters OPERATIONAL. Delivers, in the sequence that extended virtual synchrony requires: the old ring's messages that meet their
 * guarantee, the transitional configuration, the remaining old messages, and the regular configuration.
 */
export function install(ring: RingState, recovery: Recovery, excluded: ExcludedNodes): void {
  const { listener, order } = ring;
  recovery.adoptPeerDeliveries();
  deliverInOrder(ring, order);

  const left = ring.members.filter((node) => !ring.transitional.includes(node));
  const joined = ring.formingMembers.filter((node) => !ring.transitional.includes(node));
  ring.members = ring.formingMembers;
  ring.causes.installed(left, ring.leavers);
  listener.configuration({
    kind: 'transitional',
    ringId: ring.ringId,
    members: ring.transitional,
    left,
    joined: [],
    ...(before(order.aru, later(order.numbered, order.highSeq)) && { hasGap: true }),
  });
  if (!ring.waitingTransitionalAck) {
    listener.queueChanging(true);
    ring.waitingTransitionalAck = true;
  }
  deliverRest(ring, order);
  listener.assemblyChanging();
  listener.configuration({ kind: 'regular', ringId: ring.ringId, members: ring.members, left: [], joined });

  ring.order = ring.forming;
  ring.forming = order;
  order.reset(ring.ringId, ring.firstSeq);
  // Messages after the recovery messages on the new ring are delivered to services.
  ring.order.highDelivered = recovery.restoredThrough;
  ring.deliverMembers = new Set();
  ring.owed.clear();
  excluded.installed();
  ring.procList.clear();
  for (const node of ring.members) ring.procList.add(node);
  ring.failedList.clear();
  ring.phase = 'operational';
  ring.change.entered('operational');
  ring.installedEverywhere = false;
  ring.installedAt = ring.clock.now();
  ring.statistics.operationalEntered++;
  ring.statistics.continuousGather = 0;
  logMembership(ring, joined, left);
  ring.leavers.clear();
}

function logMembership(ring: RingState, joined: readonly number[], left: readonly number[]): void {
  const joinedText = joined.length > 0 ? ` joined: ${joined.join(' ')}` : '';
  const leftText = left.length > 0 ? ` left: ${left.join(' ')}` : '';
  ring.logger.log('notice', `A new membership (${ring.ringText}) was formed. Members${joinedText}${leftText}`);
  const failed = left.filter((node) => !ring.leavers.has(node));
  if (failed.length > 0) {
    ring.logger.log('notice', `Failed to receive the leave message. failed: ${failed.join(' ')}`);
  }
}
