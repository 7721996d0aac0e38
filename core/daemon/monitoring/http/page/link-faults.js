/** A link that goes down less than this long before its node leaves the ring indicates a node failure, not a link fault. */
const NODE_FAILURE_MS = 30_000;

/** The periods in which a link to a node was down while that node stayed a member, oldest first. */
export function linkFaults({ overview, history, linkChanges }) {
  return linkChanges.flatMap(({ timeMs, nodeId, link, isUp }, index) => {
    const ring = history.findLast((change) => change.timeMs <= timeMs);
    if (isUp || ring?.members.includes(nodeId) !== true) return [];
    const later = linkChanges.slice(index + 1);
    const repairedMs = later.find((change) => change.nodeId === nodeId && change.link === link)?.timeMs ?? Infinity;
    const leftMs =
      history.find((change) => change.timeMs > timeMs && !change.members.includes(nodeId))?.timeMs ?? Infinity;
    if (leftMs < repairedMs && leftMs - timeMs < NODE_FAILURE_MS) return [];
    const endMs = Math.min(repairedMs, leftMs);
    return [{ nodeId, link, timeMs, endMs: Math.min(endMs, overview.nowMs), isOver: endMs < Infinity }];
  });
}
