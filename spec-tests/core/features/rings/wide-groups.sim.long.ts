// @parts 6
import { expect } from 'chai';
import { LOG_BYTES, SLOW_BYTES } from '../../../../core/features/rings/wide/limits.js';
import { SimulatedRings } from '../../../support/sim/rings.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { runRingVote } from './wide/ring-vote-run.js';
import { RingsRun } from './wide/rings-run.js';
import {
  runBriefHalves,
  runBriefSplit,
  runBusyRings,
  runGatewayPairs,
  runLateGateway,
  runRings,
} from './wide/rings-scenarios.js';
import { runWideList } from './wide/wide-list-run.js';
import { checkWideGroups } from '../rings/wide/checker.js';
import { Member } from '../rings/wide/member.js';
import { freshSeeds, range } from '../../../support/effort.js';

const SEEDS = 200;
const ROUNDS = 12;

describe('several rings in the simulator', function () {
  this.timeout(1_800_000);

  for (const [title, run, count, first = 1] of [
    ['W1 to W7 and M1', runRings, SEEDS, 1001],
    ['them when several gateways fail under load', runBusyRings, 2 * SEEDS],
    ['them when two rings lose a gateway each', runGatewayPairs, SEEDS / 5],
    ['them when a gateway becomes active behind its ring', runLateGateway, SEEDS / 5],
    ['them when the backbone splits briefly', runBriefSplit, SEEDS / 5],
    ['them when it splits briefly into two rings and two', runBriefHalves, SEEDS / 10],
    ['W8 under every quorum rule', runRingVote, SEEDS / 5],
    ['W9 while the list of wide groups changes', runWideList, SEEDS / 10],
  ] as const) {
    for (const seed of [...range(first, count), ...freshSeeds(count)])
      it(`keep ${title}, with seed ${seed}`, async () => {
        expect((await run(seed)).violations).to.deep.equal([]);
      });
  }

  it('keep W1 to W7 with 300 nodes in 10 rings, while gateways are killed and rings are cut off', async () => {
    const candidates = Array.from({ length: 30 }, (_, at) => 100 * Math.floor(at / 3) + (at % 3) + 1);
    const large = new RingsRun(1, Array<number>(10).fill(30), { candidates, slots: 1024 });
    // An event lists at most 128 members.
    large.groups = ['wide-a', 'wide-b', 'wide-c'];
    large.intervalMs = 150;
    const { violations, members } = await large.play(async (run) => {
      const { rings, random } = run;
      for (let round = 0; round < ROUNDS; round++) {
        run.heal();
        if (round % 3 === 1) rings.backbone.partition([...rings.ringOf(random.pick(candidates)).nodes.keys()]);
        run.kill(random.pick(run.gateways));
        await rings.run(5000);
        console.log(`      ${Math.round(rings.now / 1000)} s of virtual time`);
      }
    });
    expect(violations).to.deep.equal([]);
    expect(
      members.filter(({ isAlive, group, messages }) => isAlive && group !== 'local' && messages.length > 0),
    ).to.have.length(300);
  });

  describe('with a sender that never pauses', () => {
    let rings: SimulatedRings;
    let members: Member[];
    let mostBacklog: number;

    async function flood(milliseconds: number): Promise<void> {
      for (const end = rings.now + milliseconds; rings.now < end; await rings.run(20)) {
        while (members[0]!.send(60_000));
        mostBacklog = Math.max(mostBacklog, rings.status(11).downBacklogBytes, rings.status(12).downBacklogBytes);
      }
    }

    async function check(): Promise<void> {
      await rings.connected();
      await rings.until(
        () => members.every(({ messages }) => messages.at(-1) === members[0]!.sent.at(-1)),
        'the last message',
      );
      checkWideGroups(members, (property, text) => expect.fail(`${property}: ${text}`));
    }

    beforeEach(async () => {
      const options = { rings: { a: [1, 2], b: [11, 12, 13] }, candidates: [1, 2, 11, 12], wide: ['news'] };
      rings = new SimulatedRings({ ...options, parameters: { ...QUICK_RING, tokenMs: 50_000, consensusMs: 60_000 } });
      rings.start();
      await rings.connected();
      members = [];
      mostBacklog = 0;
      for (const nodeId of [13, 1]) new Member(rings, members, nodeId, 'news');
      members = members.toReversed();
      await rings.run(100);
    });

    afterEach(() => rings.close());

    it('hold it back to the pace of a slow ring, which loses nothing', async () => {
      rings.ringOf(11).conditions.begin({ kind: 'delay', leastMs: 5 });
      await flood(5000);
      expect(mostBacklog).to.be.within(SLOW_BYTES, 1.5 * SLOW_BYTES);
      await check();
      expect(members[1]!.messages).to.have.length(members[0]!.sent.length);
    });

    it('stop waiting for a ring that delivers nothing, and tell both sides what it has missed', async () => {
      rings.pause(13);
      await flood(25_000);
      expect(rings.status(1).slowRings).to.deep.equal(['b']);
      while (members[0]!.sent.length * 60_000 < 1.2 * LOG_BYTES) await flood(100);
      expect(mostBacklog).to.be.at.most(1.01 * LOG_BYTES);
      rings.pause(13, false);
      await rings.run(2000);
      members[0]!.send();
      await check();
      for (const { changes } of members) {
        expect(changes.slice(-2).map(({ left, joined }) => [...left, ...joined][0]!.reason)).to.deep.equal([
          'node down',
          'node up',
        ]);
      }
    });
  });
});
