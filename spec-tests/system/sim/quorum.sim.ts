import { expect } from 'chai';
import { checkHistory } from '../../support/sim/checker/check.js';
import type { QuorumEvent } from '../../support/sim/checker/history.js';
import { oneQuorateSide } from '../../support/sim/checker/quorum-property.js';
import { generatePlan } from '../../support/sim/generate.js';
import type { Episode, PlannedNode } from '../../support/sim/plan.js';
import { runPlan } from '../../support/sim/run.js';
import { FrameType } from '../../../core/totem/wire/header.js';
import { followedQuorum } from '../../support/sim/plan-changes.js';
import { QUICK_RING } from './cluster-run.js';
import { Story } from './story.js';

const PARAMETERS = { ...QUICK_RING, failRecvConst: 50 };
/** How long a node that is left behind may call itself quorate, and what frames on their way add. */
const BOUND_MS = PARAMETERS.tokenMs + PARAMETERS.consensusMs + 50;
const CUT_AT = 5000;
const CUT_UNTIL = 25_000;

/** The third node reads its sockets so seldom that the others interrupt its synchronizations, if it is left alone. */
const slow: Episode = {
  at: CUT_AT,
  until: CUT_UNTIL,
  fault: { kind: 'slowConsumer', nodes: [2], everyMs: 20 },
};

/** Three nodes whose clients follow quorum, and what these were told, in a run that breaks no property. */
async function told(episode: Episode, startAt: readonly number[] = [0, 0, 0]): Promise<QuorumEvent[]> {
  const drawn = generatePlan(1, { nodes: 3, faultsMs: CUT_UNTIL, byzantine: false, faults: ['jump'] });
  const nodes = startAt.map((at, i): PlannedNode => {
    return { nodeId: i + 1, littleEndian: true, clockRate: 1, startAt: at };
  });
  const network = { ...drawn.network, style: 'udpu', latencyMs: 0.2, jitterMs: 0 } as const;
  const plan = followedQuorum({
    ...drawn,
    nodes,
    network,
    parameters: PARAMETERS,
    episodes: [episode, slow],
    apart: [[0, 1, 2]],
  });
  const { violations, history } = await runPlan(plan);
  expect(violations).to.deep.equal([]);
  return history.events.filter((event) => event.kind === 'quorum');
}

function cut(...links: [number, number][]): Episode {
  return { at: CUT_AT, until: CUT_UNTIL, fault: { kind: 'cut', links } };
}

describe('sim: losing quorum', () => {
  const reach = { at: CUT_AT, until: CUT_UNTIL };
  for (const [what, episode] of [
    ['1 and 3 lose each other, and both reach 2', cut([0, 2], [2, 0])],
    ['nothing that 3 sends arrives, but it hears the others', cut([2, 0], [2, 1])],
    ['3 hears nobody', cut([0, 2], [1, 2])],
    ['3 is alone', cut([0, 2], [1, 2], [2, 0], [2, 1])],
    ['3 gets no messages', { ...reach, fault: { kind: 'loss', probability: 1, types: [FrameType.MCAST], to: [2] } }],
  ] as const) {
    it(`${what}: one side has it, and the other has lost it in time`, async () => {
      const events = await told(episode);
      const during = events.filter(({ at }) => at >= CUT_AT && at < CUT_UNTIL);
      const left = during.find(({ quorate }) => !quorate)!;
      // Who lacks messages takes itself out after some rotations.
      if (episode.fault.kind === 'cut') expect(left.at).to.be.below(CUT_AT + BOUND_MS);
      const later = during.filter(({ process, at }) => process === left.process && at > left.at);
      expect(later.filter(({ quorate }) => quorate)).to.deep.equal([]);
      const others = [0, 1, 2].filter((process) => process !== left.process);
      const last = others.map((process) => events.findLast((event) => event.process === process)!.quorate);
      expect(last).to.deep.equal([true, true]);
    });
  }

  for (const framesFirst of [true, false]) {
    it(`a node stalled: it says so when it runs again, ${framesFirst ? 'also with an old token in its socket' : 'whatever waited for it'}`, async () => {
      const until = CUT_AT + 6000;
      const events = await told({ at: CUT_AT, until, fault: { kind: 'pause', node: 2, framesFirst } });
      const lost = events.find(({ process, quorate, at }) => process === 2 && !quorate && at > CUT_AT)!;
      expect(lost.at).to.be.within(until, until + 50);
    });
  }

  const none = { at: 0, until: 0, fault: { kind: 'jump', node: 0, byMs: 0 } } as const;
  for (const [what, episode, startAt] of [
    ['a node joins', none, [0, 0, 6000]],
    ['a node leaves and comes back', { ...reach, until: 9000, fault: { kind: 'leave', node: 2 } }, [0, 0, 0]],
    [
      'a node dies and comes back',
      { ...reach, until: 12_000, fault: { kind: 'crash', node: 2, loseStore: false } },
      [0, 0, 0],
    ],
    [
      'everything is lost until the token is given up, and the members gather',
      { ...reach, until: CUT_AT + 1500, fault: { kind: 'loss', probability: 1 } },
      [0, 0, 0],
    ],
  ] as const) {
    it(`${what}: nobody who stays is told of a loss`, async () => {
      const events = await told(episode, startAt);
      for (const process of [0, 1]) {
        const words = events.filter((event) => event.process === process).map(({ quorate }) => quorate);
        expect(words.slice(words.indexOf(true))).to.not.include(false);
      }
    });
  }
});

describe('sim: the property that one side is quorate', () => {
  const property = oneQuorateSide(10);
  const broken = (story: Story): string[] =>
    checkHistory(story, undefined, [property])
      .map(({ property: name }) => name)
      .filter((name) => name === property.name);
  const apart = (): Story => {
    const story = Story.of(1, 2, 3);
    for (const process of [0, 1, 2]) story.add({ kind: 'quorum', process, quorate: true });
    return story.form('1.8', [1, 2], [1, 2]).form('3.8', [3], [3]);
  };
  const wait = (story: Story): Story => {
    for (let i = 0; i < 12; i++) story.mark(0, 'x', `${i}`);
    return story;
  };

  it('is broken by who goes on in a ring of his own, also to the end', () => {
    expect(broken(wait(apart()).add({ kind: 'quorum', process: 2, quorate: false }))).to.have.length(2);
    expect(broken(wait(apart()))).to.have.length(2);
  });

  it('holds while the loss can only be noticed, in one ring, and for who stalls', () => {
    expect(broken(wait(apart().add({ kind: 'quorum', process: 2, quorate: false })))).to.deep.equal([]);
    expect(broken(wait(apart().form('1.c', [1, 2, 3], [1, 2], [3])))).to.deep.equal([]);
    expect(broken(wait(apart().add({ kind: 'still', process: 2 })))).to.deep.equal([]);
    expect(broken(wait(apart().ends(2)))).to.deep.equal([]);
  });
});
