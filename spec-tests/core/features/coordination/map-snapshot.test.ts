import { expect } from 'chai';
import { sum } from '../../../../core/base/sum.js';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { MapState } from '../../../../core/features/coordination/engine/map/state.js';

describe('a snapshot of the map', () => {
  it('has each large value once, and restores the history as it was', () => {
    const [state, loaded] = [new MapState(), new MapState()];
    const set = (key: string, revision: number): void => {
      const entry = new Entry(key, new Uint8Array(10_000).fill(revision), revision);
      state.put(entry);
      state.history.add(entry);
    };
    ['a', 'b', 'a'].forEach((key, at) => set(key, at + 1));
    const snapshot = state.snapshot();
    set('b', 4);
    const records = [...snapshot];
    expect(sum(records.map(({ length }) => length))).to.be.within(30_000, 31_000);
    for (const record of records) loaded.load(record);
    expect(loaded.history.all().map(({ key, value }) => `${key}${value[9999]}`)).to.deep.equal(['a1', 'b2', 'a3']);
  });
});
