import { expect } from 'chai';
import { Random } from '../../../core/sdk/testing/random.js';
import { LONG_REQUEST_BYTES } from '../../../plugins/ckpt/protocol.js';
import { seeds } from '../../support/effort.js';
import { A1, CkptCluster } from './cluster.js';

const NODES = [1, 2];
const SIZE = LONG_REQUEST_BYTES + 1;
const LARGE = { ...A1, maxSections: 100, maxSectionSize: SIZE, checkpointSize: 100 * SIZE };

describe('long CKPT calls beside a comparison of the copies', function () {
  this.timeout(120_000);

  for (const seed of seeds(3))
    it(`leave both nodes with the written bytes (seed ${seed})`, async () => {
      const random = new Random(seed, 'long calls');
      const all = await CkptCluster.of(NODES, { seed });
      const { cluster } = all.ais;
      const checkpoints = [];
      for (const node of NODES) checkpoints.push(await (await all.process(node)).open('C', LARGE));
      const writer = checkpoints[0]!;
      const contents = new Map<string, Buffer>();
      const create = async (sectionId: string): Promise<void> => {
        const content = Buffer.alloc(SIZE, random.below(256));
        await writer.sectionCreate({ sectionId }, content);
        contents.set(sectionId, content);
      };
      // The comparison begins a second after the first change. It finds a request in parts, and reads that after the older sections.
      const comparedAt = cluster.now + 1000;
      while (contents.size < 8) await all.settled(create(`${contents.size}`));
      await cluster.run(comparedAt - 30 - cluster.now);
      while (cluster.now < comparedAt + 10) await all.settled(create(`${contents.size}`));
      for (const end = cluster.now + 1000; cluster.now < end;) {
        const vector = [...contents].map(([sectionId, content]) => {
          content[0]!++;
          return { sectionId, dataBuffer: content.subarray(0, 1) };
        });
        await all.settled(writer.write(vector));
        // The nodes then take the steps of their digests between different writes.
        const paused = random.pick(NODES);
        cluster.pause(paused);
        await cluster.run(random.below(15));
        cluster.resume(paused);
      }
      await cluster.run(3000);
      for (const checkpoint of checkpoints)
        for (const [sectionId, content] of contents)
          expect(content.equals((await all.settled(checkpoint.read([{ sectionId }])))[0]!)).to.equal(true);
    });
});
