import { activeAgain, twoCopies } from './amf-checks.js';
import { oneOrder } from './cpg-checks.js';
import { answers, queues, registers, servedMeanwhile } from './data-checks.js';
import { everyMessage } from './delivery-checks.js';
import { entriesOf, servicesOf, timeText, type Bounds, type History } from './history.js';
import { clusterMap } from './map-checks.js';
import { rotationsEnd, undisturbed } from './network-checks.js';
import { twoHolders, twoSides } from './quorum-checks.js';

/** Each property by its name, and what a history says against it. */
export const PROPERTIES: Record<string, (history: History, bounds: Bounds) => string[]> = {
  'keeps every daemon running': ({ crashes }) => [...crashes],
  'gives the messages of a group one order': oneOrder,
  'gives a member every message, or shows the sender leave': everyMessage,
  'is quorate on one side only': twoSides,
  'gives an exclusive lock to one holder': twoHolders,
  'keeps an answered write': registers,
  'has an answered message read once': queues,
  'keeps one cluster map, with its acknowledged changes': clusterMap,
  'runs one copy of an application': twoCopies,
  'runs the application again after a fault': activeAgain,
  'completes every key rotation': rotationsEnd,
  'keeps its membership when a link fails and the key is rotated': undisturbed,
  'refuses nothing without a reason': refusals,
  'serves most nodes while a fault lasts': (history, { answerMs }) => servedMeanwhile(history, servicesOf, answerMs),
  'answers with all services after the faults': (history, { answerMs }) => answers(history, servicesOf, answerMs),
};

function refusals(history: History): string[] {
  return entriesOf(history, 'odd').map(
    ({ log, entry }) => `${log.program} on node ${log.node}, ${timeText(entry.at)}: ${entry.what}`,
  );
}
