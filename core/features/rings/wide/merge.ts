import type { GatewayState, NodeRecord } from './messages.proto.js';
import { claimedBy, sameRecord } from './state.js';

type Records = ReadonlyMap<number, NodeRecord>;

/** A node's record after a merge, and the state that it comes from. */
interface Source {
  readonly record: NodeRecord;
  readonly state: GatewayState;
}

/**
 * The records that a gateway replaces in `own` when a new backbone ring merges `states`. Their nodes leave and join.
 *
 * A side is the gateways whose logs end with the same records. Each node belongs to the largest side that serves it. The invariant:
 * **every side continues its log, and replaces no record of its own nodes.** It replaces those of another side if they differ, and all
 * of them if that side has logged other batches, because a split can end before either side has logged the other's leave.
 */
export function replacedInMerge(own: Records, states: readonly GatewayState[]): NodeRecord[] {
  const diverged = new Set(states.filter((state) => hasOtherBatches(state, own)));
  return mergedRecords(states).flatMap(({ record, state }) => {
    const wasApart = record.isPresent && diverged.has(state);
    return wasApart || !sameRecord(record, own.get(record.nodeId)) ? [record] : [];
  });
}

/**
 * A side serves the present nodes that its gateways claim, and its size is their number. That overrules a gateway that was cut off, and
 * has ordered batches which its ring has not delivered. It also overrules one that was paused, and still has all nodes as present.
 */
function mergedRecords(states: readonly GatewayState[]): Source[] {
  const keys = states.map(endOfLog);
  const claimsOf = (key: string) => states.flatMap(({ claim }, at) => (keys[at] === key && claim) || []);
  const claimed = new Map([...new Set(keys)].map((key) => [key, claimedBy(claimsOf(key))]));
  const ranked = states
    .map((state, at) => {
      const isClaimed = claimed.get(keys[at]!)!;
      return { state, served: state.nodes.filter((record) => record.isPresent && isClaimed(record)) };
    })
    .sort((a, b) => b.served.length - a.served.length || b.state.lastSeq - a.state.lastSeq);
  const sources = new Map<number, Source>();
  const offer = (record: NodeRecord, state: GatewayState): void => {
    const best = sources.get(record.nodeId)?.record;
    const isLater = record.run === best?.run && record.taken > best.taken;
    if (best === undefined || (!best.isPresent && (record.isPresent || isLater)))
      sources.set(record.nodeId, { record, state });
  };
  for (const { state, served } of ranked) for (const record of served) offer(record, state);
  for (const { state } of ranked) for (const record of state.nodes) offer(record, state);
  const isClaimed = claimedBy(states.flatMap(({ claim }) => claim ?? []));
  return [...sources.values()].map(({ record, state }) => ({
    record: { ...record, isPresent: record.isPresent && isClaimed(record) },
    state,
  }));
}

/** Not the log's position, which also differs after an exchange of states that only some gateways have completed. */
function endOfLog({ nodes }: GatewayState): string {
  const sorted = nodes.toSorted((a, b) => a.nodeId - b.nodeId);
  return sorted.map(({ nodeId, run, taken, isPresent }) => `${nodeId} ${run} ${taken} ${isPresent}`).join();
}

function hasOtherBatches({ nodes }: GatewayState, own: Records): boolean {
  return nodes.some(({ nodeId, run, taken }) => {
    const record = own.get(nodeId);
    return record?.run === run && record.taken !== taken;
  });
}
