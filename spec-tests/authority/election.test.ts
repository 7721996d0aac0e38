import { expect } from 'chai';
import fc from 'fast-check';
import {
  TieRule,
  TieVote,
  blocksOthers,
  requiredVoters,
  withTieRule,
} from '../../core/replication/durable/authority.js';
import { elect } from '../../core/replication/durable/election.js';
import * as proto from '../../core/replication/durable/messages.proto.js';
import { equalVoters, votersOf } from '../../core/replication/durable/voters.js';
import { ELECTION_VERSION, type Report } from '../../core/replication/durable/wire.js';

function report(node: number, fields: Partial<Report>): Report {
  return {
    ...proto.Report.decode(new Uint8Array(0)),
    round: { representative: 1, seq: 4, number: 0 },
    member: { node, run: 1, announcement: new Uint8Array(0) },
    configured: equalVoters([1, 2], false),
    metadata: { promised: 0, intact: true, restored: false, backup: 0, skipped: [], stopped: '' },
    last: { epoch: 1, index: 1 },
    history: { id: 1, replaces: [] },
    quorate: true,
    disjointQuorums: true,
    used: true,
    ownVotes: 1,
    ...fields,
  };
}

describe('an election', () => {
  it('lets exactly one side of any split succeed the voters, and that side blocks the other', () => {
    const nodes = fc.array(fc.tuple(fc.integer({ min: 1, max: 3 }), fc.boolean()), { minLength: 1, maxLength: 6 });
    const property = fc.property(nodes, (drawn) => {
      const votes = new Map(drawn.map(([weight], at) => [at + 1, weight]));
      const voters = withTieRule({ ...votersOf(votes), unanimous: true }, { by: 'node' });
      const sides = [true, false].map((side) => voters.nodes.filter((_, at) => drawn[at]![1] === side));
      const reports = sides.map((side) =>
        side.map((id) => report(id, { tieRule: TieRule.node, tieVote: TieVote.OWN })),
      );
      const succeeds = reports.map((side) => requiredVoters(voters, side) !== undefined);
      expect(succeeds).to.have.members([true, false]);
      expect(sides.map((side) => blocksOthers(voters, (id) => side.includes(id)))).to.deep.equal(succeeds);
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it("prefers a two_node survivor's log only if the other does not extend it", () => {
    const alone = (node: number) => ({
      tieRule: TieRule.fencing,
      voters: [withTieRule(equalVoters([node], true), { by: 'fencing' })],
    });
    const epochs = [
      { epoch: 1, index: 1 },
      { epoch: 2, index: 6 },
    ];
    const restarted = report(1, { ...alone(1), epochs, last: { epoch: 2, index: 9 } });
    const survivor = (index: number): Report => report(2, { ...alone(2), unbroken: true, last: { epoch: 1, index } });
    expect(elect('s', [1, 2], [restarted, survivor(5)])).to.include({ source: 1 });
    expect(elect('s', [1, 2], [restarted, survivor(6)])).to.include({ source: 2 });
  });

  it('applies no later rule beside a node of release 0.4.0', () => {
    const voters = [withTieRule(equalVoters([1], true), { by: 'node' })];
    const outcomes = (first: Partial<Report>, second = first) =>
      [0, ELECTION_VERSION]
        .map((electionVersion) =>
          elect(
            's',
            [1, 2],
            [
              report(1, { tieRule: TieRule.node, electionVersion: ELECTION_VERSION, ...first }),
              report(2, { tieRule: TieRule.node, electionVersion, ...second }),
            ],
          ),
        )
        .map((outcome) => ('epoch' in outcome ? outcome.start.voters.unanimous : outcome.reason));
    expect(outcomes({ voters }, { voters, quorate: false })).to.deep.equal(['no-quorum', true]);
    expect(outcomes({ voters, stopping: true, resigns: true })).to.deep.equal([true, false]);
    expect(outcomes({ voters: [] })).to.deep.equal([true, false]);
  });

  it('serves no unused state beside a member without quorum that has a used one', () => {
    const alone = (node: number, fields: Partial<Report>): Report =>
      report(node, {
        electionVersion: ELECTION_VERSION,
        voters: [equalVoters([node], false)],
        history: { id: node, replaces: [] },
        ...fields,
      });
    expect(elect('s', [1, 2], [alone(1, { used: false }), alone(2, { quorate: false })])).to.include({
      reason: 'no-quorum',
    });
  });

  it('records no tie rule beside a node of release 9951e65b, which writes the same entry', () => {
    const voters = [equalVoters([1, 2], true)];
    const upgraded = (node: number): Report => report(node, { voters, tieRule: TieRule.device });
    const mixed = elect('s', [1, 2], [upgraded(1), report(2, { voters })]);
    expect(mixed).to.have.deep.nested.property('start.voters', voters[0]);
    expect(elect('s', [1, 2], [upgraded(1), upgraded(2)])).to.have.nested.property(
      'start.voters.tieRule',
      TieRule.device,
    );
  });
});
