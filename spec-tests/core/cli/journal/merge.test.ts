import { expect } from 'chai';
import * as fc from 'fast-check';
import type { PlacedEntry } from '../../../../core/cli/journal/entry.js';
import { merge, placed } from '../../../../core/cli/journal/merge.js';

interface Ring {
  readonly seq: number;
  readonly members: readonly number[];
}

const entry = (nodeId: number, timeMs: number, text: string, ring?: Ring, sequence = 0): PlacedEntry => ({
  entry: { timeMs, severity: 'info', subsystem: 'TEST', text, nodeId, source: `n${nodeId}` },
  ...(ring && { place: { ring: { representative: 1, seq: ring.seq }, members: ring.members, sequence } }),
});

async function* log(entries: readonly PlacedEntry[]): AsyncGenerator<PlacedEntry> {
  yield* entries;
}

async function merged(...logs: PlacedEntry[][]): Promise<PlacedEntry[]> {
  const all: PlacedEntry[] = [];
  for await (const one of merge(logs.map((entries) => placed(log(entries))))) all.push(one);
  return all;
}

const textsOf = (entries: readonly PlacedEntry[]): string[] => entries.map((one) => one.entry.text);

/**
 * A history that really happened: steps in true time, each a line of a node or a frame that all members of the ring deliver, or a
 * new ring. Each node's clock is wrong by as much as it likes.
 */
const histories = fc.record({
  skews: fc.array(fc.integer({ min: -1e6, max: 1e6 }), { minLength: 3, maxLength: 3 }),
  steps: fc.array(
    fc.oneof(
      { weight: 6, arbitrary: fc.integer({ min: 1, max: 3 }) },
      { weight: 3, arbitrary: fc.constant('frame' as const) },
      { weight: 1, arbitrary: fc.uniqueArray(fc.integer({ min: 1, max: 3 }), { minLength: 1 }) },
    ),
    { maxLength: 80 },
  ),
});

describe('logs of several nodes, merged', () => {
  it('contradict neither a node nor the ring, whatever the clocks say', async () => {
    const property = fc.property(histories, async ({ skews, steps }) => {
      const logs: PlacedEntry[][] = [[], [], []];
      // Nodes that are not on the newest ring stay on theirs, as after a partition.
      const on = new Map<number, { ring: Ring; sequence: number }>();
      let seq = 4;
      steps.forEach((step, i) => {
        if (step === 'frame') {
          const newest = on.get(1);
          for (const place of on.values()) if (place.ring === newest?.ring) place.sequence++;
        } else if (typeof step === 'number') {
          const place = on.get(step);
          logs[step - 1]!.push(entry(step, i * 10 + skews[step - 1]!, `${i}`, place?.ring, place?.sequence));
        } else {
          const ring = { seq: (seq += 4), members: step };
          for (const node of step) on.set(node, { ring, sequence: 0 });
        }
      });
      const all = await merged(...logs);
      for (const [i, own] of logs.entries()) {
        expect(textsOf(all.filter((one) => one.entry.nodeId === i + 1))).to.deep.equal(textsOf(own));
      }
      all.forEach((later, i) => {
        for (const earlier of all.slice(0, i)) {
          if (later.place === undefined || earlier.place === undefined) continue;
          const sameRing = later.place.ring.seq === earlier.place.ring.seq;
          if (sameRing) expect(earlier.place.sequence).to.be.at.most(later.place.sequence);
          else if (earlier.place.members.includes(later.entry.nodeId!)) {
            expect(earlier.place.ring.seq).to.be.at.most(later.place.ring.seq);
          }
        }
      });
    });
    await fc.assert(property);
  });

  it('are in the order of the clocks where the ring says nothing', async () => {
    const ring = { seq: 8, members: [1] };
    const other = { seq: 12, members: [2] };
    const all = await merged(
      [entry(1, 10, 'a', ring, 1), entry(1, 30, 'c', ring, 2), entry(1, 50, 'e', ring, 9)],
      [entry(2, 20, 'b', other, 5), entry(2, 40, 'd', other, 6)],
      [entry(3, 35, 'old version')],
    );
    expect(textsOf(all)).to.deep.equal(['a', 'b', 'c', 'old version', 'd', 'e']);
  });

  it('have the start of a node that came later ahead of what it did on the ring', async () => {
    const ring = { seq: 8, members: [1, 2] };
    // Node 2's clock is far ahead.
    const all = await merged(
      [entry(1, 10, 'formed', ring, 1), entry(1, 20, 'answered', ring, 7)],
      [entry(2, 9000, 'starting'), entry(2, 9001, 'joined', ring, 1), entry(2, 9005, 'asked', ring, 6)],
    );
    expect(textsOf(all)).to.deep.equal(['starting', 'formed', 'joined', 'asked', 'answered']);
  });
});
