import { expect } from 'chai';
import { checkMapHistory, type MapCall, type MapWrite, type Observed } from './map-history.js';

const A1 = { key: 'a', value: 'one', revision: 1 };
const A2 = { key: 'a', value: 'two', revision: 2 };
const B2 = { key: 'b', value: 'other', revision: 2 };
const ABSENT = { key: 'a', value: undefined, revision: 0 };

const write = (from: number, to: number, change: Observed, more: Partial<MapWrite> = {}): MapCall => ({
  from,
  to,
  conditions: [],
  changes: [change],
  result: change.revision,
  ...more,
});
const read = (from: number, to: number, ...seen: Observed[]): MapCall => ({ from, to, seen });

describe("the checker of the map's histories", () => {
  it('accepts concurrent calls in either order, and a write with an unknown outcome at any later time', () => {
    const calls = [
      write(0, 9, A1),
      read(1, 2, ABSENT),
      read(3, 4, A1),
      write(10, 11, A2, { result: 'unknown' }),
      read(12, 13, A1),
      read(14, 15, A2),
      write(16, 17, B2, { result: 'conflict', conditions: [A1] }),
    ];
    expect(checkMapHistory(calls, [A1, A2])).to.deep.equal([]);
  });

  const cases: [problem: string, calls: MapCall[], log: Observed[]][] = [
    ['an acknowledged write is lost', [write(0, 1, A1)], []],
    ['a read is stale', [write(0, 1, A1), read(2, 3, ABSENT)], [A1]],
    ['a read is stale', [write(0, 9, A1), read(1, 2, A1), read(3, 4, ABSENT)], [A1]],
    ['a write took effect before it was called', [read(0, 1, A1), write(2, 3, A1)], [A1]],
    ['a write took effect before it was called', [write(0, 1, A2), write(2, 3, A1)], [A1, A2]],
    ['a write ignored its condition', [write(0, 1, A1), write(0, 3, A2, { conditions: [ABSENT] })], [A1, A2]],
    ['a conflict had no cause', [write(0, 1, A1), write(2, 3, A2, { result: 'conflict', conditions: [A1] })], [A1]],
    ['a write with another result', [write(0, 1, A1, { result: 'refused' })], [A1]],
    ['a transaction was not atomic', [write(0, 1, A2, { changes: [A2, B2] })], [A2]],
    ['one was written twice', [write(0, 1, A1)], [A1, { ...A1, revision: 2 }]],
    ['nobody asked', [], [A1]],
  ];
  it('finds each kind of violation', () => {
    for (const [problem, calls, log] of cases) expect(checkMapHistory(calls, log)[0]).to.contain(problem);
  });
});
