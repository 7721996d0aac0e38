import type { Overview } from '../../../../client/protocol/overview.js';
import type { NodeSnapshot } from '../queries.js';
import { gauge } from './overview-metric.js';
import type { Metric, Sample } from './exposition.js';

type Link = Overview['links'][number];

const exported: typeof gauge = (name, ...rest) => ({ ...gauge(name, ...rest), name: `ha_cluster_corosync_${name}` });

/** The Corosync metrics of ha_cluster_exporter under their original names, so that its dashboards and alerts keep working. */
export const EXPORTER_METRICS: readonly Metric<NodeSnapshot>[] = [
  exported('quorate', 'Whether this node is quorate', ({ quorum }) => [Number(quorum.quorate)]),
  exported('quorum_votes', 'Expected, highest expected, total and quorum votes', ({ quorum }) =>
    quorum.provider === 'none'
      ? []
      : [
          [{ type: 'expected_votes' }, quorum.expectedVotes],
          [{ type: 'highest_expected' }, quorum.highestExpected],
          [{ type: 'total_votes' }, quorum.totalVotes],
          [{ type: 'quorum' }, quorum.needed],
        ],
  ),
  exported('member_votes', 'Votes of each member, and of the quorum device', ({ nodes, quorum }) => [
    ...nodes.flatMap(({ nodeId, name, addresses, local, member, votes }): Sample[] =>
      member && votes !== undefined
        ? [[{ node_id: nodeId, node: name ?? addresses[0] ?? nodeId, local: `${local}` }, votes]]
        : [],
    ),
    ...(quorum.qdevice?.castsVote
      ? [[{ node_id: 0, node: 'Qdevice', local: 'false' }, quorum.qdevice.votes] as const]
      : []),
  ]),
  exported('rings', 'Whether all members are reachable over a link', ({ links, status }) =>
    links.map((link) => [
      { ring_id: status.ringId ?? '', node_id: status.nodeId, number: link.link, address: link.address },
      Number(!isFaulty(link, status.members)),
    ]),
  ),
  exported('ring_errors', 'Links over which a member is unreachable', ({ links, status }) => [
    links.filter((link) => isFaulty(link, status.members)).length,
  ]),
];

/** A link is not faulty because of a node that has left the ring. */
function isFaulty({ hosts }: Link, members: readonly number[]): boolean {
  return hosts.some(({ nodeId, up }) => !up && members.includes(nodeId));
}
