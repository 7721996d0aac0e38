import { expect } from 'chai';
import { FAULT_KINDS } from '../../support/sim/generate-episodes.js';
import { generatePlan } from '../../support/sim/generate.js';
import type { Episode, Plan } from '../../support/sim/plan.js';
import { runPlan } from '../../support/sim/run.js';
import { oneDirectionCut } from '../../support/sim/plan-changes.js';

/** Four nodes that talk, and these faults. */
function planOf(...episodes: Episode[]): Plan {
  const messages = { leastBytes: 100, mostBytes: 2000, safe: 0.5 };
  const plan = generatePlan(1, { nodes: 4, faultsMs: 10_000, byzantine: false });
  return {
    ...plan,
    nodes: plan.nodes.map((node) => ({ ...node, startAt: 0 })),
    episodes,
    services: [],
    traffic: [0, 1, 2, 3].map((node) => {
      return { kind: 'steady', node, at: 0, until: 10_000, everyMs: 40, ...messages } as const;
    }),
  };
}

describe('sim: faults', () => {
  for (const kind of FAULT_KINDS) {
    it(`${kind} changes what happens`, async () => {
      const { episodes } = generatePlan(3, { nodes: 4, faultsMs: 10_000, faults: [kind] });
      expect(episodes).not.to.deep.equal([]);
      const [without, with_] = [await runPlan(planOf()), await runPlan(planOf(...episodes))];
      expect(with_.violations).to.deep.equal([]);
      expect(with_.digest).not.to.equal(without.digest);
    });
  }

  it('a process that stalls does nothing, and cannot leave gracefully', async () => {
    const { history } = await runPlan(
      planOf(
        { at: 5000, until: 9000, fault: { kind: 'pause', node: 0, framesFirst: true } },
        { at: 6000, until: 8000, fault: { kind: 'leave', node: 0 } },
      ),
    );
    const its = history.events.filter(({ process, at }) => process === 0 && at > 5000 && at < 9000);
    expect(its).to.deep.equal([]);
    expect(history.events.some(({ process, at }) => process === 0 && at >= 9000)).to.equal(true);
  });

  for (const token of [false, true]) {
    const what = token ? 'the others keep one ring without it' : 'everybody gets everything';
    it(`a node that another does not hear any more, ${token ? 'not even the token' : 'only its messages'}: ${what}`, async () => {
      const { violations } = await runPlan(oneDirectionCut(generatePlan(1, { nodes: 4, byzantine: false }), token));
      expect(violations).to.deep.equal([]);
    });
  }
});
