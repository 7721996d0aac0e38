import { expect } from 'chai';
import * as fc from 'fast-check';
import { FilterIndex } from '../../../plugins/evt/filter-index.js';
import { matches, type Selection } from '../../../plugins/evt/filter.js';
import { FilterType } from '../../../plugins/evt/protocol.js';

const pattern = fc.uint8Array({ max: 1, maxLength: 3 });
const selection = fc.record({
  filters: fc.array(fc.record({ type: fc.constantFrom(...Object.values(FilterType)), pattern }), { maxLength: 2 }),
  ignoreSurplusFilters: fc.boolean(),
});

function candidates(index: FilterIndex<Selection>, patterns: Uint8Array[]): Selection[] {
  const found: Selection[] = [];
  for (const shape of index.shapes.values()) shape.collect(patterns, found);
  return found;
}

describe('EVT: the index of filters', () => {
  it('finds each subscription that matches, and none that was removed', async () => {
    const property = fc.property(
      fc.array(selection, { size: 'medium' }),
      fc.array(pattern, { maxLength: 3 }),
      (all, patterns) => {
        const index = new FilterIndex<Selection>();
        for (const one of all) index.add(one);
        for (const one of all.splice(0, all.length / 3)) index.delete(one);
        const matching = (one: Selection): boolean => matches(one, patterns);
        expect(candidates(index, patterns).filter(matching)).to.have.members(all.filter(matching));
        for (const one of all) index.delete(one);
        expect(index.shapes.size).to.equal(0);
      },
    );
    await fc.assert(property, { numRuns: 300 });
  });

  it('does not visit the subscriptions with other prefixes', () => {
    const index = new FilterIndex<Selection>();
    for (let i = 0; i < 5000; i++)
      index.add({
        filters: [{ type: FilterType.PREFIX, pattern: Buffer.from(`d${i}/`) }],
        ignoreSurplusFilters: false,
      });
    expect(index.shapes.size).to.equal(4);
    expect(candidates(index, [Buffer.from('d1234/on')])).to.have.length(1);
  });
});
