import { stays } from 'chorale/sdk/internal';
import type { Departure, DepartureAnswer } from 'chorale/sdk/engine';
import type { Membership } from './membership.js';
import type { CmanNode } from './node-table.js';
import { count, votesOf } from './quorum.js';

/** Whether the remaining members stay quorate. A node knows only its own quorum device, so each member has to be asked. */
export function checkVotes(departure: Departure, membership: Membership, twoNode: boolean): DepartureAnswer {
  const { device, expectedVotes, isQuorate } = membership;
  const { all, members } = membership.nodes;
  const removed = departure.kind === 'removal' ? votesOf(all.filter(({ id }) => departure.nodes.includes(id))) : 0;
  const countOf = (nodes: readonly CmanNode[], deviceVotes: number) =>
    count(
      nodes.map(({ votes }) => ({ votes, expectedVotes: expectedVotes - removed })),
      { deviceVotes: nodes.length > 0 ? deviceVotes : 0, twoNode, minQuorum: removed > 0 ? 0 : membership.quorum },
    );
  const staying = all.filter(({ id }) => stays(departure, id));
  const remaining = staying.filter((node) => members.includes(node));
  const { quorum, total } = countOf(remaining, device?.isUp === true ? device.votes : 0);
  if (isQuorate && total >= quorum) return {};

  const deviceVotes = deviceVotesOf(membership);
  const best = countOf(staying, deviceVotes);
  const shortage = `the other nodes would have ${total} of the ${quorum} votes that quorum needs`;
  if (best.total < best.quorum) {
    const remedy = 'add a node or a quorum disk, or use "chorale cman leave --remove"';
    return { obstacle: departure.kind === 'failure' ? shortage : `${shortage}; ${remedy}`, isPermanent: true };
  }
  const absent = staying.filter((node) => !members.includes(node)).map(({ name }) => name);
  const causes = [
    isQuorate ? shortage : 'the cluster is not quorate',
    ...(absent.length > 0 ? [`${absent.join(', ')} must return`] : []),
    ...(deviceVotes > 0 && device?.isUp !== true ? [`the quorum disk must vote on ${membership.own.name}`] : []),
  ];
  return { obstacle: causes.join(', and ') };
}

/** Whether the remaining members are quorate only with the quorum disk. */
export function needsDeviceVotes(departure: Departure, membership: Membership): boolean {
  const { isQuorate, quorum, nodes } = membership;
  const votes = votesOf(nodes.members.filter(({ id }) => stays(departure, id)));
  return isQuorate && votes > 0 && votes < quorum && votes + deviceVotesOf(membership) >= quorum;
}

/** A quorum disk registers some time after the daemon has started. Until then only the expected votes show it. */
function deviceVotesOf({ device, expectedVotes, nodes }: Membership): number {
  return device?.votes ?? Math.max(0, expectedVotes - votesOf(nodes.all));
}
