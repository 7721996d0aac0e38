import { entriesOf, timeText, type Bounds, type History } from './history.js';
import { runningMs } from './spans.js';

/** After the faults every key rotation is complete: all nodes encrypt with the key of the file, and accept no other. */
export function rotationsEnd({ calms }: History): string[] {
  return calms.flatMap(({ to, fileKey, keys }) =>
    keys
      .filter(({ sending, accepted }) => sending !== fileKey || accepted.length !== 1)
      .map(
        ({ node, sending, accepted }) =>
          `at ${timeText(to)} node ${node} sends with key ${sending} and accepts ${accepted.join(', ')}; the file has ${fileKey}`,
      ),
  );
}

/** The loss of one link and a key rotation change no membership, unless a node has just been without a CPU for long. */
export function undisturbed(history: History, { detectionMs }: Bounds): string[] {
  const nodes = [...new Set(history.programs.map(({ node }) => node))];
  const isStarved = (node: number, to: number): boolean => {
    const lookBackMs = 2 * detectionMs;
    return lookBackMs - runningMs(history, [node], { from: to - lookBackMs, to }) > detectionMs / 4;
  };
  return history.harmless.flatMap(({ from, to, fault }) => {
    const changes = entriesOf(history, 'quorum').filter(({ entry }) => entry.at >= from && entry.at <= to);
    // Later changes may follow from the first.
    const [first] = changes.sort((a, b) => a.entry.at - b.entry.at);
    if (first === undefined || nodes.some((node) => isStarved(node, first.entry.at))) return [];
    const { ring, members, at } = first.entry;
    return [`node ${first.log.node} got ring ${ring} of ${members.join(' ')} at ${timeText(at)}, during "${fault}"`];
  });
}
