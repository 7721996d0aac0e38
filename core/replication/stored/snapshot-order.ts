import type { Hello, ServedRing, StoredMark } from '../messages.proto.js';
import { RingOrder, type Hellos } from '../quorum/ring-order.js';
import { includes } from '../quorum/version-vector.js';

export interface CurrentSnapshot {
  readonly node: number;
  /** A participant has all its changes in memory. */
  readonly isInMemory: boolean;
  readonly isUsable: boolean;
}

/** The participants' snapshots that are not void, the latest first. All members compute the same from the hellos of a ring. */
export function currentSnapshots(hellos: Hellos): CurrentSnapshot[] {
  const order = new RingOrder(hellos);
  return [...hellos]
    .filter(([, hello]) => hello.snapshot !== undefined && !isSuperseded(hello, hellos, order))
    .sort(
      ([a, one], [b, other]) =>
        order.compare(servedOf(other), servedOf(one)) ||
        operationsOf(other.snapshot!) - operationsOf(one.snapshot!) ||
        a - b,
    )
    .map(([node, hello]) => ({
      node,
      isInMemory: isInMemory(hello, hellos, order),
      isUsable: hello.snapshot!.size > 0,
    }));
}

function isInMemory(sender: Hello, hellos: Hellos, order: RingOrder): boolean {
  // A diverged state has no lineage.
  if (sender.hasLoaded === true) return true;
  const versions = sender.snapshot!.history?.versions;
  return [...hellos.values()].some(({ lineage, history }) => {
    if (lineage === '' || history === undefined) return false;
    return versions ? includes(history.versions, versions) : order.compare(history.served, servedOf(sender)) >= 0;
  });
}

/** A later ring has served, and may have deleted or passed on what this sender's snapshot has. */
function isSuperseded(sender: Hello, hellos: Hellos, order: RingOrder): boolean {
  const { run, ringSeq, history } = sender.snapshot!;
  const knowsLater = ({ history }: Hello): boolean => {
    const { seq = 0, runs = [] } = history?.witnessed ?? {};
    // An engine that had the state on a ring has all its changes, even if it has not seen that ring serve.
    return order.compare(history?.witnessed, servedOf(sender)) > 0 && !(runs.includes(run) && seq <= ringSeq);
  };
  return !order.isLast(history?.served) && [...hellos.values()].some(knowsLater);
}

/** An unreadable mark is at most as recent as the last ring that its node has witnessed. */
function servedOf({ snapshot, history }: Hello): ServedRing | undefined {
  return snapshot!.history ? snapshot!.history.served : history?.witnessed;
}

function operationsOf({ history }: StoredMark): number {
  return history?.versions.reduce((sum, { applied }) => sum + applied, 0) ?? 0;
}
