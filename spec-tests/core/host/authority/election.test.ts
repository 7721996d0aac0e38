import { expect } from 'chai';
import * as fc from 'fast-check';
import {
  TieRule,
  TieVote,
  blocksOthers,
  requiredVoters,
  withTieRule,
} from '../../../../core/replication/durable/authority.js';
import type { Availability } from '../../../../core/replication/durable/availability.js';
import { elect } from '../../../../core/replication/durable/election.js';
import * as proto from '../../../../core/replication/durable/messages.proto.js';
import { equalVoters, votersOf } from '../../../../core/replication/durable/voters.js';
import { type Report } from '../../../../core/replication/durable/wire.js';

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
  it('lets exactly one side of any split succeed the voters, and that side blocks the other', async () => {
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
    await fc.assert(property, { seed: 1, numRuns: 300 });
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
    expect(elect('s', [1, 2], [restarted, survivor(5)], {})).to.include({ source: 1 });
    expect(elect('s', [1, 2], [restarted, survivor(6)], {})).to.include({ source: 2 });
  });

  it('names a remedy if the other voter returns without the service, as Corosync does', () => {
    const voters = [withTieRule(equalVoters([1, 2], true), { by: 'node' })];
    const { text } = elect('s', [1, 2], [report(1, { voters })], {}) as Availability;
    expect(text).to.match(/missing on node 2; upgrade Chorale or load it there, or, .* chorale accept-loss s$/);
  });

  it('goes on among the quorate members, and has a majority store a founding and a last epoch', () => {
    const voters = [withTieRule(equalVoters([1], true), { by: 'node' })];
    const isUnanimous = (first: Partial<Report>, second = first): boolean | string | undefined => {
      const reports = [first, second].map((fields, at) => report(at + 1, { tieRule: TieRule.node, ...fields }));
      const outcome = elect('s', [1, 2], reports, {});
      return 'epoch' in outcome ? outcome.start.voters.unanimous : outcome.reason;
    };
    expect(isUnanimous({ voters }, { voters, quorate: false })).to.equal(true);
    expect(isUnanimous({ voters, stopping: true, resigns: true })).to.equal(false);
    expect(isUnanimous({ voters: [] })).to.equal(false);
  });

  it('serves no unused state beside a member without quorum that has a used one', () => {
    const alone = (node: number, fields: Partial<Report>): Report =>
      report(node, {
        voters: [equalVoters([node], false)],
        history: { id: node, replaces: [] },
        ...fields,
      });
    expect(elect('s', [1, 2], [alone(1, { used: false }), alone(2, { quorate: false })], {})).to.include({
      reason: 'no-quorum',
    });
  });

  it('gives a tie rule to the successors of stored voters without one', () => {
    const voters = [equalVoters([1, 2], true)];
    const upgraded = (node: number): Report => report(node, { voters, tieRule: TieRule.device });
    expect(elect('s', [1, 2], [upgraded(1), upgraded(2)], {})).to.have.nested.property(
      'start.voters.tieRule',
      TieRule.device,
    );
  });
});
