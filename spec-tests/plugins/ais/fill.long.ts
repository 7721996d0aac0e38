// @cpus 1
// @parts 4
import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FILLERS, fill } from '../ais/fillers.js';
import { TestCluster } from '../../core/cli/processes.js';

/** The default of a large machine. With less, the services' share of it is their limit. */
const HEAP_MIB = 4096;

/** The default `max_bytes`, the overhead of the smallest item, and enough containers for that many. */
const SERVICES = [
  { name: 'ckpt', maxMiB: 1024, itemBytes: 1024, containers: 1 },
  { name: 'evt', maxMiB: 256, itemBytes: 1024, containers: 3 },
  { name: 'lck', maxMiB: 1024, itemBytes: 1024, containers: 512 },
  { name: 'msg', maxMiB: 1024, itemBytes: 256, containers: 5 },
] as const;

describe('an SA Forum service that is full of its smallest items', function () {
  this.timeout(900_000);
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  for (const { name, maxMiB, itemBytes, containers } of SERVICES) {
    it(`refuses the next, and a new node joins: ${name}`, async () => {
      cluster = await TestCluster.make({ nodes: 2, services: [`chorale/${name}`] });
      const start = async (id: number, members: number[]) => {
        cluster.configure(id, ['token: 10000']);
        const daemon = cluster.start(id, [], { NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB}` });
        await daemon.isWith(cluster, members);
        const path = join(cluster.runDirectory, `choraled-n${id}.sock`);
        return { daemon, filler: await FILLERS[name]({ path, timeoutMs: 600_000 }, containers) };
      };
      const first = await start(1, [1]);
      const item = await first.filler.add(0);
      const expected = (Math.min(maxMiB, HEAP_MIB / 4) * 2 ** 20) / itemBytes;
      const { count, refusal } = await fill(first.filler, 1, 2 * expected);
      expect(refusal).to.include(`${name}.max_bytes`);
      expect(count).to.be.above(0.9 * expected);

      const second = await start(2, [1, 2]);
      expect(await fill(second.filler, count + 1000, 1)).to.include({ count: 0 });
      await first.filler.remove(0, item);
      expect(await fill(second.filler, count + 1000, 5)).to.include({ count: 1 });
      const peaks = [first, second].map(({ daemon }) => peakMiB(daemon.child.pid!));
      console.log(`      ${name}: ${count} items; the daemons took at most ${peaks.join(' and ')} MiB`);
    });
  }

  it('leaves room for the other three, also when all are full and a node joins', async () => {
    cluster = await TestCluster.make({ nodes: 2, services: SERVICES.map(({ name }) => `chorale/${name}`) });
    for (const members of [[1], [1, 2]]) {
      const id = members.length;
      cluster.configure(id, ['token: 10000']);
      await cluster.start(id, [], { NODE_OPTIONS: '--max-old-space-size=256' }).isWith(cluster, members);
      const path = join(cluster.runDirectory, `choraled-n${id}.sock`);
      for (const { name, containers } of SERVICES) {
        const filler = await FILLERS[name]({ path, timeoutMs: 600_000 }, containers);
        const { count, refusal } = await fill(filler, id * 1_000_000, 1_000_000);
        expect(refusal).to.include('share of the heap');
        expect(count > 0, `node ${id} adds items to ${name}`).to.equal(id === 1);
      }
    }
  });
});

function peakMiB(pid: number): number {
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024);
}
