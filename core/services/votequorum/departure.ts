import { nodeList, type NodeNames } from '../../base/node-list.js';
import { sum } from '../../base/sum.js';
import { stays, type Departure, type DepartureAnswer } from '../../host/contract/departure.js';
import { NodeFlag } from './protocol.js';
import type { Electorate } from './electorate.js';
import type { VotequorumOptions } from './options.js';

/** Whether the remaining members stay quorate, in whichever order the others leave. */
export function checkVotes(
  departure: Departure,
  electorate: Electorate,
  options: VotequorumOptions,
  isQuorate: boolean,
  names: NodeNames,
): DepartureAnswer {
  const { present, members, quorum, qdevice, us } = electorate;
  const remaining = present.filter(({ nodeId }) => stays(departure, nodeId));
  const ids = remaining.map(({ nodeId }) => nodeId);
  const votesOf = (nodes: readonly number[]): number =>
    sum(nodes.map((node) => options.votesById.get(node) ?? electorate.find(node)?.votes ?? 0));
  // Each node counts the device only if its own casts the vote.
  const unsupported = remaining.filter(({ flags }) => qdevice.votes > 0 && (flags & NodeFlag.QDEVICE_CAST_VOTE) === 0);
  const total =
    sum(remaining.map(({ votes }) => votes)) + (ids.length > 0 && unsupported.length === 0 ? qdevice.votes : 0);
  // The expected votes include `device.votes` only once all votes were present.
  const configured = qdevice.votes > 0 ? sum([...options.votesById.values()]) + qdevice.votes : 0;
  const all = Math.max(options.expectedVotes, us.expectedVotes, configured);
  const removed = departure.kind === 'removal' ? votesOf(departure.nodes) : 0;
  const needed = Math.min(quorum, removed > 0 ? Math.floor((all - removed) / 2) + 1 : Infinity);
  const winsTie = qdevice.votes === 0 && ids.length > 0 && electorate.wouldSuffice(ids, members);
  if (isQuorate && (remaining.length === present.length || total >= needed || winsTie)) return {};

  const absent = [...options.votesById.keys()].filter((node) => !members.includes(node) && stays(departure, node));
  const best = all - votesOf([...departure.nodes, ...(departure.stopping ?? [])]);
  const mayTie = options.twoNode || options.tieBreaker.kind !== 'none';
  const mayReachQuorum = 2 * best + Number(mayTie) > all - removed || best >= needed;
  const count = `the other nodes would have ${total} of the ${needed} votes that quorum needs`;
  const remedy = departure.kind === 'failure' ? '' : '; add a node or a quorum device';
  if (!mayReachQuorum || (isQuorate && best === total)) return { obstacle: count + remedy, isPermanent: true };
  const causes = [
    isQuorate ? count : 'the ring is not quorate',
    ...(absent.length > 0 ? [`${nodeList(absent, names)} must return`] : []),
    ...(unsupported.length > 0
      ? [
          `the quorum device must vote on ${nodeList(
            unsupported.map(({ nodeId }) => nodeId),
            names,
          )}`,
        ]
      : []),
  ];
  return { obstacle: causes.join(', and ') };
}
