import { expect } from 'chai';
import { LeaderChoice, NO_LEADER } from '../../../../core/replication/durable/direct/leader-choice.js';
import { runDirect } from './direct-run.js';
import { LAYOUTS, runHops } from './durable-hops-run.js';
import { runSoleWriter } from './sole-writer-run.js';
import { LONG, seeds } from '../../../support/effort.js';

describe('the direct path', () => {
  for (const [at, { size, distant }] of LAYOUTS.entries()) {
    if (size > 8 && !LONG) continue;
    it(`keeps its hop counts on ${size} nodes, ${distant.length} of them distant`, async () => {
      expect((await runHops(at + 1)).violations).to.deep.equal([]);
    });
  }

  it("sends a sole writer's commits with its next entries", async () => {
    expect((await runSoleWriter(1)).violations).to.deep.equal([]);
  });

  it("ends the ring's term of a service that has become idle", async () => {
    expect((await runDirect(71)).violations).to.deep.equal([]);
  });

  it('stops probing when its last peer has stopped', () => {
    const due: (() => void)[] = [];
    const timer = (expire: () => void) => ({
      running: false,
      start: () => void due.push(expire),
      stop: () => undefined,
    });
    const links = { peers: new Map(), isImpaired: true };
    new LeaderChoice({ nodeId: 1, clock: { now: () => 0, timer } }, {} as never, links as never).onTerm(NO_LEADER);
    expect(due).to.have.length(1);
    for (let probe = 0; probe < 10; probe++) due.pop()?.();
    expect(due).to.have.length(0);
  });

  for (const seed of seeds(96)) {
    it(`holds the durable properties with seed ${seed}`, async () => {
      expect((await runDirect(seed)).violations).to.deep.equal([]);
    });
  }
});
