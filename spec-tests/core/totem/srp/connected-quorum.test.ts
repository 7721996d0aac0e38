import { expect } from 'chai';
import { chooseQuorum, NO_CHOICE } from '../../../../core/totem/failure/connected-quorum.js';
import type { HealthReport, ServingState } from '../../../../core/totem/wire/health-report.js';

const NODES = [1, 2, 3, 4, 5];

interface Cluster {
  /** The nodes that node 1 does not reach. */
  readonly broken: readonly number[];
  /** The members of the quorate ring, and their state. */
  readonly ring?: readonly number[];
  readonly state?: ServingState;
  readonly votes?: readonly number[];
  readonly needed?: number;
}

function choiceOf(self: number, { broken, ring = [], state = 'serving', votes = [], needed = 3 }: Cluster) {
  const reception = { loss: 0, silentMs: 0, steadyMs: 0, echo: 0, via: 0 };
  const reports = NODES.map((from): HealthReport => ({
    from,
    seq: 1,
    sentAt: 0,
    sinceExpiryMs: 0,
    waitMs: 0,
    asks: true,
    stalled: 0,
    state: ring.includes(from) ? state : 'inquorate',
    receptions: NODES.map((nodeId) => ({ ...reception, nodeId, isMember: ring.includes(nodeId) })),
  }));
  const paths = broken.map((to) => ({ from: 1, to, state: 'broken', loss: 1 }) as const);
  return chooseQuorum(self, reports, paths, (members) => ({
    votes: new Map(members.map((node) => [node, votes[node - 1] ?? 1])),
    needed,
  }));
}

describe('totem: the choice of a quorum without broken paths', () => {
  it('is the largest one, on each of its members', () => {
    const needed = [2, 3, 4, 5];
    for (const self of needed) expect(choiceOf(self, { broken: [4, 5] })).to.deep.equal({ avoided: [1], needed });
  });

  it('keeps the members of a quorate ring', () => {
    expect(choiceOf(2, { broken: [4, 5], ring: [1, 2, 3] })).to.deep.equal({ avoided: [4, 5], needed: [] });
  });

  it('keeps a node away from a quorate ring that it reaches only in part', () => {
    expect(choiceOf(4, { broken: [4, 5], ring: [1, 2, 3] }).avoided).to.deep.equal([1, 2, 3]);
  });

  it('keeps a node whose votes are needed', () => {
    expect(choiceOf(2, { broken: [4, 5], votes: [4], needed: 5 }).avoided).to.deep.equal([4, 5]);
  });

  it('avoids no node if there is no such quorum, or if a durable service cannot commit', () => {
    expect(choiceOf(2, { broken: [5], needed: 5 })).to.deep.equal(NO_CHOICE);
    expect(choiceOf(2, { broken: [5], ring: [1, 2, 3], state: 'blocked' })).to.deep.equal(NO_CHOICE);
  });
});
