import type { QuorumConfig } from '../../config/model.js';
import type { ChoraleNode } from '../../node/node.js';
import type { NodeView, QuorumView } from '../../../client/protocol/control.proto.js';
import { VotequorumEngine } from '../../../services/votequorum/engine.js';
import { NodeFlag, flagNames } from '../../../services/votequorum/protocol.js';
import { QUORUM } from '../../../host/contract/roles.js';
import { VOTEQUORUM } from '../../../services/tokens.js';

/** Quorum as the node's own services see it. */
export function quorumView(node: ChoraleNode, { provider }: QuorumConfig): QuorumView {
  const votequorum = votequorumOf(node);
  if (votequorum === undefined) {
    const quorate = node.host.engine(QUORUM)?.quorate ?? false;
    const none = { needed: 0, totalVotes: 0, expectedVotes: 0, highestExpected: 0, waitingForAll: false };
    return { provider, quorate, ...none, flags: quorate ? ['Quorate'] : [] };
  }
  const { electorate, quorate, options } = votequorum;
  const { us, present, qdevice } = electorate;
  const castsVote = (us.flags & NodeFlag.QDEVICE_CAST_VOTE) !== 0;
  const hasDevice = (us.flags & NodeFlag.QDEVICE_REGISTERED) !== 0;
  return {
    provider,
    quorate,
    needed: electorate.quorum,
    totalVotes: present.reduce((sum, { votes }) => sum + votes, castsVote ? qdevice.votes : 0),
    expectedVotes: us.expectedVotes,
    highestExpected: present.reduce((max, { expectedVotes }) => Math.max(max, expectedVotes), 0),
    flags: flagNames({ ...options, quorate, autoTieBreaker: options.tieBreaker.kind !== 'none', qdevice: hasDevice }),
    waitingForAll: (us.flags & NodeFlag.WAIT_FOR_ALL_STATUS) !== 0,
    ...(!hasDevice
      ? options.device.canOperate && { qdeviceMissing: true }
      : {
          qdevice: {
            name: votequorum.qdevice.name,
            votes: qdevice.votes,
            alive: (us.flags & NodeFlag.QDEVICE_ALIVE) !== 0,
            castsVote,
            masterWins: (us.flags & NodeFlag.QDEVICE_MASTER_WINS) !== 0,
          },
        }),
  };
}

/** The votes that votequorum counts for a node; empty without votequorum, or for a node that it has not seen. */
export function votesOf(node: ChoraleNode, nodeId: number): Pick<NodeView, 'votes'> {
  const record = votequorumOf(node)?.electorate.find(nodeId);
  return record === undefined ? {} : { votes: record.votes };
}

/** Looked up each time, because a restart of the service replaces its engine. */
function votequorumOf(node: ChoraleNode): VotequorumEngine | undefined {
  const engine = node.host.engine(VOTEQUORUM);
  // On a satellite the token names the observer, which counts no votes.
  return engine instanceof VotequorumEngine ? engine : undefined;
}
