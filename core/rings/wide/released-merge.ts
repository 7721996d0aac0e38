import { mergedRecords, type Records } from './merge.js';
import type { GatewayState, NodeRecord } from './messages.proto.js';
import { sameRecord } from './state.js';

/**
 * The merge of releases up to 0.6. It applies while one of them is on the backbone, because the gateways of a side must log the same
 * chunk. All that come from one ring count as a side. A gateway of `ring` ends its log if it has other batches than a side that sees
 * its ring stay, so that an admission marks the difference.
 */
export function releasedMerge(
  own: Records,
  states: readonly GatewayState[],
  ring: string,
): { replaced: NodeRecord[]; endsLog: boolean } {
  const sources = mergedRecords(states, ({ lastRepresentative, lastSeq }) => `${lastRepresentative} ${lastSeq}`);
  const merged = new Map(sources.map(({ record }) => [record.nodeId, record]));
  const differs = ({ nodeId, run, taken }: NodeRecord): boolean => {
    const record = own.get(nodeId);
    return record?.isPresent === true && record.run === run && record.taken !== taken;
  };
  // The merge prefers a present record, even to that of a side which has logged the node's last batches and its leave.
  const diverges = (one: NodeRecord): boolean =>
    differs(one) && (differs(merged.get(one.nodeId)!) || (!one.isPresent && one.taken > own.get(one.nodeId)!.taken));
  const stays = (one: NodeRecord): boolean =>
    one.ring === ring && one.isPresent && sameRecord(one, merged.get(one.nodeId));
  return {
    replaced: [...merged.values()].filter((record) => !sameRecord(record, own.get(record.nodeId))),
    endsLog: states.some(({ claim, nodes }) => claim?.ring !== ring && nodes.some(diverges) && nodes.some(stays)),
  };
}
