import type { Hello, StoredMark } from '../messages.proto.js';
import { includes } from '../quorum/version-vector.js';

/**
 * The marks of the participants' snapshots that are not void, by node, the latest first. All members compute the same from the
 * hellos of a ring.
 */
export function currentSnapshots(hellos: ReadonlyMap<number, Hello>): Map<number, StoredMark> {
  const current = [...hellos].flatMap(([node, hello]) => {
    const mark = hello.snapshot;
    const isVoid = mark === undefined || isInMemory(hello, hellos) || isSuperseded(hello, hellos);
    return isVoid ? [] : [{ node, mark, servedSeq: servedSeqOf(hello) }];
  });
  current.sort((a, b) => b.servedSeq - a.servedSeq || operationsOf(b.mark) - operationsOf(a.mark) || a.node - b.node);
  return new Map(current.map(({ node, mark }) => [node, mark]));
}

/** A participant that stays has all changes of this sender's snapshot. */
function isInMemory(sender: Hello, hellos: ReadonlyMap<number, Hello>): boolean {
  const versions = sender.snapshot!.history?.versions;
  return [...hellos.values()].some(({ lineage, history, isRetired }) => {
    if (lineage === '' || history === undefined || isRetired === true) return false;
    return versions ? includes(history.versions, versions) : (history.served?.seq ?? 0) >= servedSeqOf(sender);
  });
}

/** A later ring has served, and may have deleted or passed on what this sender's snapshot has. */
function isSuperseded(sender: Hello, hellos: ReadonlyMap<number, Hello>): boolean {
  const { run, ringSeq, history } = sender.snapshot!;
  const servedSeq = servedSeqOf(sender);
  const knowsLater = ({ history }: Hello): boolean => {
    const { seq = 0, runs = [] } = history?.witnessed ?? {};
    // An engine that had the state on a ring has all its changes, even if it has not seen that ring serve.
    return seq > servedSeq && !(runs.includes(run) && seq <= ringSeq);
  };
  // A later ring would have needed one of these nodes. Without one, the record is from an earlier cluster.
  const isLast = history?.served?.members.every((node) => hellos.has(node) && !knowsLater(hellos.get(node)!)) === true;
  return !isLast && [...hellos.values()].some(knowsLater);
}

/** An unreadable mark is at most as recent as the last ring that its node has witnessed. */
function servedSeqOf({ snapshot, history }: Hello): number {
  return (snapshot!.history ? snapshot!.history.served : history?.witnessed)?.seq ?? 0;
}

function operationsOf({ history }: StoredMark): number {
  return history?.versions.reduce((sum, { applied }) => sum + applied, 0) ?? 0;
}
