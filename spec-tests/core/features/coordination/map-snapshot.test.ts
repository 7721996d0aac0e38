import { expect } from 'chai';
import { sum } from '../../../../core/base/sum.js';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { MAX_HISTORY_BYTES } from '../../../../core/features/coordination/engine/map/history.js';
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

  for (const bytes of [1000, 1_000_000])
    it(`keeps the values of ${bytes} bytes that the history drops meanwhile, and then frees them`, () => {
      const [state, loaded] = [new MapState(), new MapState()];
      const count = Math.ceil(MAX_HISTORY_BYTES / bytes);
      let revision = 0;
      const fill = (): void => {
        for (const last = revision + count; revision < last;)
          state.history.add({ key: 'a', value: new Uint8Array(bytes).fill(++revision), revision });
      };
      fill();
      const before = state.history.all();
      const { buffer } = before[0]!.value;
      const snapshot = state.snapshot();
      fill();
      for (const record of snapshot) loaded.load(record);
      const restored = loaded.history.all();
      expect(restored.map((change) => change.revision)).to.deep.equal(before.map((change) => change.revision));
      expect(restored.every((change) => change.value[bytes - 1] === change.revision % 256)).to.equal(true);
      expect(buffer.byteLength).to.equal(0);
      expect(state.history.all().every((change) => change.value[0] === change.revision % 256)).to.equal(true);
    });
});
