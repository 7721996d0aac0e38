import { expect } from 'chai';
import { BrokenLines } from '../../../../../core/features/rings/backbone/broken-lines.js';
import { BacklogPool } from '../../../../../core/host/queues/client-backlog.js';
import { PacedMember } from '../../../../support/sim/paced-member.js';
import { VirtualClock } from '../../../../../core/sdk/testing/virtual-clock.js';
import { OVERLOADS } from './lines-run.js';
import { LONG } from '../../../../support/effort.js';
import { runBrokenLine } from './broken-line.js';
import { runOverload, violationsOf } from './overload.js';
import { expectAllDelivered } from './wan-checks.js';
import { Wan } from './wan.js';

describe('the lines between sites', () => {
  let wan: Wan;
  afterEach(() => wan?.close());

  for (const overload of OVERLOADS) {
    it(`keep C1 to C4 under overload: ${JSON.stringify(overload)}`, () => {
      expect(violationsOf(runOverload(overload))).to.deep.equal([]);
    });
  }

  it('are named on every node when one is broken, which pauses the other sites only at first', () => {
    expect(runBrokenLine(1)).to.deep.equal([]);
  });

  it('with the relay, two sites that lose each other stay connected through a third', () => {
    const wan = new Wan({ seed: 1, sites: 3, nodesEach: 2, oneWayMs: 25, localMs: 4, hasRelay: true });
    wan.connect();
    const repair = wan.cut([1, 2], [3, 4]);
    wan.run(20, 10);
    // Discovery forgets a silent gateway after ten minutes.
    if (LONG) wan.run(620, 0.1);
    for (const { warnings } of wan.views) expect(warnings.join('\n')).to.match(/^the backbone relays around .*$/);
    repair();
    wan.run(12);
    expect(wan.everywhere.percentile(1)).to.be.below(2500);
    expect([...wan.events, ...wan.views.flatMap(({ warnings }) => warnings)]).to.deep.equal([]);
    const sent = wan.nodes.reduce((sum, node) => sum + node.sent, 0);
    for (const { delivered } of wan.nodes) expect(delivered).to.equal(sent);
    wan.close();
  });

  it('are not blamed for a gateway that has failed', () => {
    const lines = new BrokenLines();
    const at = (now: number, ...reached: number[][]) =>
      lines.update(
        reached.map((ids, index) => ({ nodeId: index + 1, reached: ids })),
        String,
        now,
      );
    expect([at(0, [2], [1, 3], [1, 2]), at(7000, [2], [1, 3]), at(14_000, [2], [1])].flat()).to.deep.equal([]);
  });

  it('cause a warning on the ring of a gateway that has lost them all', () => {
    wan = new Wan({ seed: 1, sites: 2, nodesEach: 2, oneWayMs: 25, localMs: 4 });
    wan.connect();
    const warnings = () => wan.views.map((view) => view.warnings.map((text) => text.split(':')[0]));
    const repair = wan.cut([4]);
    wan.run(20, 4);
    const warning = 'gateway 4 of this ring is not on the backbone';
    expect(warnings()).to.deep.equal([[], [], [warning], [warning]]);
    repair();
    wan.run(12, 4);
    expect(warnings().flat()).to.deep.equal([]);
  });

  it('carry light traffic around a broken path that the token does not take', () => {
    wan = new Wan({ seed: 1, sites: 3, nodesEach: 2, oneWayMs: 25, localMs: 4 });
    wan.connect();
    wan.cut([1, 2], [5]);
    wan.run(10, 10);
    expectAllDelivered(wan);
  });

  it('make libcpg refuse multicasts when they are full, and take the last ones of a program that exits', () => {
    wan = new Wan({ seed: 1, sites: 2, nodesEach: 2, oneWayMs: 25, localMs: 4 });
    wan.connect();
    const shared = {
      pool: new BacklogPool({}),
      clock: new VirtualClock(wan.scheduler, 1),
      group: 'wide',
      messageBytes: 4000,
    };
    const { node, wide } = wan.nodes[0]!;
    const sender = new PacedMember({ ...shared, gate: node.clients, pid: 1 });
    wan.run(1);
    wan.cut([1, 2]);
    sender.sendRate = 800;
    wan.run(1);
    expect(sender.refused).to.be.above(0);
    expect(sender.sent - wide.status.sent, "in the library's buffer").to.equal(1);
    sender.exit();
    expect(wide.status.sent).to.equal(sender.sent);
  });
});
