import type { Overview } from '../../../protocol/overview.js';
import type { NodeSnapshot } from '../queries.js';
import type { Metric, Sample } from './exposition.js';

type Link = Overview['links'][number];

/** The Corosync metrics of ha_cluster_exporter under their original names, so that its dashboards and alerts keep working. */
export const EXPORTER_METRICS: readonly Metric<NodeSnapshot>[] = [
  {
    name: 'ha_cluster_corosync_quorate',
    type: 'gauge',
    help: 'Whether this node is quorate',
    samples: ({ overview: { quorum } }) => [Number(quorum.quorate)],
  },
  {
    name: 'ha_cluster_corosync_quorum_votes',
    type: 'gauge',
    help: 'Expected, highest expected, total and quorum votes',
    samples: ({ overview: { quorum } }) =>
      quorum.provider === 'none'
        ? []
        : [
            [{ type: 'expected_votes' }, quorum.expectedVotes],
            [{ type: 'highest_expected' }, quorum.highestExpected],
            [{ type: 'total_votes' }, quorum.totalVotes],
            [{ type: 'quorum' }, quorum.needed],
          ],
  },
  {
    name: 'ha_cluster_corosync_member_votes',
    type: 'gauge',
    help: 'Votes of each member, and of the quorum device',
    samples: ({ overview: { nodes, quorum } }) => [
      ...nodes.flatMap(({ nodeId, name, addresses, local, member, votes }): Sample[] =>
        member && votes !== undefined
          ? [[{ node_id: nodeId, node: name ?? addresses[0] ?? nodeId, local: `${local}` }, votes]]
          : [],
      ),
      ...(quorum.qdevice?.castsVote
        ? [[{ node_id: 0, node: 'Qdevice', local: 'false' }, quorum.qdevice.votes] as const]
        : []),
    ],
  },
  {
    name: 'ha_cluster_corosync_rings',
    type: 'gauge',
    help: 'Whether all members are reachable over a link',
    samples: ({ overview: { links, status } }) =>
      links.map((link) => [
        { ring_id: status.ringId ?? '', node_id: status.nodeId, number: link.link, address: link.address },
        Number(!isFaulty(link, status.members)),
      ]),
  },
  {
    name: 'ha_cluster_corosync_ring_errors',
    type: 'gauge',
    help: 'Links over which a member is unreachable',
    samples: ({ overview: { links, status } }) => [links.filter((link) => isFaulty(link, status.members)).length],
  },
];

/** A link is not faulty because of a node that has left the ring. */
function isFaulty({ hosts }: Link, members: readonly number[]): boolean {
  return hosts.some(({ nodeId, up }) => !up && members.includes(nodeId));
}
