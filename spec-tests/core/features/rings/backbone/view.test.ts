import { expect } from 'chai';
import { NO_FINDINGS } from '../../../../../core/features/rings/backbone/findings.js';
import { ringsViewOf } from '../../../../../core/features/rings/backbone/view.js';
import type { ReachedRing, WideStatus } from '../../../../../core/features/rings/protocol/wide.js';

const reached = (name: string, quorate = true): ReachedRing => ({
  name,
  nodes: [1],
  gateways: [1],
  quorate,
  processes: 0,
});

function viewOf(rings: readonly ReachedRing[], votes: Readonly<Record<string, number>>, hasAddress = true) {
  const wide = {
    role: 'member',
    state: 'connected',
    gateways: [],
    rings,
    excluded: [],
    slowRings: [],
  } as unknown as WideStatus;
  const config = { name: 'a', wide: [], rings: Object.entries(votes).map(([name, count]) => ({ name, votes: count })) };
  return ringsViewOf({
    names: {},
    nodeId: 1,
    config,
    hasAddress,
    wide,
    findings: NO_FINDINGS,
    backbone: undefined,
    remembered: [],
    problems: [],
  });
}

describe('the majority of all rings', () => {
  it('is more than half of the votes', () => {
    const votes = { a: 1, b: 1, c: 2 };
    expect(viewOf([reached('a'), reached('b')], votes).majority).to.deep.equal({
      hasMajority: false,
      votes: 2,
      needed: 3,
      total: 4,
    });
    expect(viewOf([reached('a'), reached('c')], votes).majority).to.include({ hasMajority: true });
  });

  it('counts neither the minority of a split ring nor a ring that is not listed', () => {
    const { majority, warnings } = viewOf([reached('a'), reached('b', false), reached('x')], { a: 1, b: 1, c: 1 });
    expect(majority).to.include({ hasMajority: false, votes: 1 });
    expect(warnings.join('\n')).to.contain('ring x has no vote').and.contain('ring c cannot be reached');
  });

  it('is unknown if the configuration lists no rings', () => {
    expect(viewOf([reached('a')], {})).not.to.have.property('majority');
  });
});

describe('a node without an address in rings.listen', () => {
  it('names that cause while it reaches no other ring', () => {
    expect(viewOf([reached('a')], {}, false).warnings.join()).to.match(/^this node has no address in rings.listen/);
    expect(viewOf([reached('a'), reached('b')], {}, false).warnings).to.deep.equal([]);
  });
});
