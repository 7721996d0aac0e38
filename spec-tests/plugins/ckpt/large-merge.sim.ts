import { expect } from 'chai';
import type { CkptCheckpoint } from '../../../plugins/ckpt/index.js';
import { A1, CkptCluster, bytes } from './cluster.js';

const NODES = [1, 2, 3];
const NAMES = ['C', 'twin'];
/** Three parts of a snapshot, and a short fourth one. */
const SIZE = 400_000;
const LARGE = { ...A1, checkpointSize: SIZE, maxSectionSize: SIZE };

/** A merge takes the unchanged parts of a section from the node's own memory. */
describe('CKPT: the merge of large sections', () => {
  let all: CkptCluster;
  /** By node and name. */
  let opened: Map<string, CkptCheckpoint>;

  const write = (node: number, name: string, text: string, dataOffset: number): Promise<void> =>
    opened.get(`${node} ${name}`)!.write([{ sectionId: 's', dataBuffer: bytes(text), dataOffset }]);

  async function expectEverywhere(name: string, ...expected: string[]): Promise<void> {
    for (const node of NODES) {
      const content = await all.read(opened.get(`${node} ${name}`)!, 's');
      expect(content.length).to.equal(SIZE);
      const written = [...content.matchAll(/[^.]+/g)].map(({ 0: text, index }) => `${text} at ${index}`);
      expect(written, `${name} on node ${node}`).to.deep.equal(expected);
    }
  }

  async function merge(): Promise<void> {
    all.ais.cluster.partition();
    await all.ais.cluster.formed(...NODES);
  }

  beforeEach(async () => {
    all = await CkptCluster.of(NODES);
    opened = new Map();
    for (const node of NODES) {
      const program = await all.process(node);
      for (const name of NAMES) opened.set(`${node} ${name}`, await program.open(name, LARGE));
    }
    for (const name of NAMES) await all.create(opened.get(`1 ${name}`)!, 's', '.'.repeat(SIZE));
    // At the same time, so that the records of both are equal.
    await all.settled(Promise.all(NAMES.map((name) => write(1, name, '.', 0))));
    all.ais.cluster.partition([1, 2], [3]);
    await all.ais.cluster.formed(1, 2);
    await all.ais.cluster.formed(3);
  });

  it('keeps equal checkpoints apart', async () => {
    await merge();
    await all.settled(write(3, 'C', 'later', 200_000));
    await expectEverywhere('C', 'later at 200000');
    await expectEverywhere('twin');
  });

  for (const offset of [0, 200_000, SIZE - 4]) {
    it(`takes the larger side's write at ${offset}, also if the other side wrote at the same time`, async () => {
      await all.settled(Promise.all([write(1, 'C', 'most', offset), write(3, 'C', 'one', 150_000)]));
      await all.settled(write(3, 'twin', 'alone', 300_000));
      await merge();
      await expectEverywhere('C', `most at ${offset}`);
      await expectEverywhere('twin', 'alone at 300000');
    });
  }
});
