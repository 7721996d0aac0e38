/** The links of a node that has ended are down for so long, at the most, before the others go on without it: no fault of theirs. */
const ENDING_MS = 30_000;

/** When a member was not reached over one of the links, though it went on as a member: the oldest first. */
export function linkFaults({ overview, history, linkChanges }) {
  return linkChanges.flatMap(({ timeMs, nodeId, link, isUp }, index) => {
    const ring = history.findLast((change) => change.timeMs <= timeMs);
    if (isUp || ring?.members.includes(nodeId) !== true) return [];
    const later = linkChanges.slice(index + 1);
    const mendedMs = later.find((change) => change.nodeId === nodeId && change.link === link)?.timeMs ?? Infinity;
    const leftMs =
      history.find((change) => change.timeMs > timeMs && !change.members.includes(nodeId))?.timeMs ?? Infinity;
    if (leftMs < mendedMs && leftMs - timeMs < ENDING_MS) return [];
    const endMs = Math.min(mendedMs, leftMs);
    return [{ nodeId, link, timeMs, endMs: Math.min(endMs, overview.nowMs), isOver: endMs < Infinity }];
  });
}
