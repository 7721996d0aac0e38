import {
  causalDelivery,
  failureAtomicity,
  noCreation,
  noDuplication,
  selfDelivery,
  sendBeforeDelivery,
  senderOrder,
} from './delivery-properties.js';
import { analyse } from './epochs.js';
import type { Ending, History } from './history.js';
import { everythingDelivered, oneRing } from './liveness-properties.js';
import {
  configurationsAreOrdered,
  eventsBelongToConfiguration,
  membersAgree,
  nothingBetween,
  ringsAreUnique,
} from './membership-properties.js';
import { logicalTime, marksAgree, noGaps, safeDelivery, safeInstallation, totalOrder } from './order-properties.js';
import type { Property, Violation } from './violation.js';

/** The number of violations reported per property; further ones add nothing new. */
const MAX_PER_PROPERTY = 5;

/** The properties of extended virtual synchrony, and the simulator's own. */
export const PROPERTIES: readonly Property[] = [
  sendBeforeDelivery,
  eventsBelongToConfiguration,
  noCreation,
  noDuplication,
  senderOrder,
  membersAgree,
  ringsAreUnique,
  nothingBetween,
  configurationsAreOrdered,
  selfDelivery,
  failureAtomicity,
  causalDelivery,
  logicalTime,
  totalOrder,
  noGaps,
  safeDelivery,
  safeInstallation,
  marksAgree,
];

/** The properties checked at the end of a run. The others can be checked only if the first holds. */
export const ENDINGS: readonly Property[] = [oneRing, everythingDelivered];

/**
 * Checks a history against every property, including a service's `own`, and returns the violations in the order of the properties.
 * Without `ending` liveness is not checked.
 */
export function checkHistory(history: History, ending?: Ending, own: readonly Property[] = []): Violation[] {
  const analysis = analyse(history);
  const violations: Violation[] = [];
  const run = (property: Property, end: Ending | undefined): number => {
    let count = 0;
    property.check({ history, analysis, ending: end }, (at, text) => {
      if (count++ < MAX_PER_PROPERTY) violations.push({ property: property.name, text, at });
      return count < MAX_PER_PROPERTY;
    });
    return count;
  };
  // While the membership is still changing, no epoch counts as complete.
  const settled = run(oneRing, ending) === 0 ? ending : undefined;
  run(everythingDelivered, settled);
  for (const property of [...PROPERTIES, ...own]) run(property, settled);
  return violations;
}
