import { connect } from '../../core/features/coordination/client/index.js';
import { DigestReader } from '../../core/replication/durable/digest.js';
import { SimulatedCluster } from '../../core/sdk/testing/cluster.js';

const VALUE = 'x'.repeat(100);
const SIZES = [1000, 4000, 100_000];
const BATCH = 1000;
const SECONDS = 120;

/**
 * The share of a daemon's time, in percent, that digests take of a map that keeps changing: the highest of several sizes. Two rates of
 * writes differ by more than that from run to run, so this times the digests' real work on a simulated node, against its virtual time.
 */
export async function digestPercent(): Promise<number> {
  const { prototype } = DigestReader;
  const step = prototype['step'];
  let busyMs = 0;
  prototype['step'] = function (this: DigestReader<unknown>): boolean {
    const began = performance.now();
    const hasMore = step.call(this);
    busyMs += performance.now() - began;
    return hasMore;
  };
  const cluster = new SimulatedCluster({ nodes: [1] });
  try {
    cluster.start();
    await cluster.formed(1);
    const { map } = await cluster.settled(connect(cluster.program(1)));
    let [keys, highest] = [0, 0];
    for (const size of SIZES) {
      while (keys < size)
        await cluster.settled(Promise.all(Array.from({ length: BATCH }, () => map.set(`k${keys++}`, VALUE))));
      busyMs = 0;
      for (let change = 0; change < 4 * SECONDS; change++) {
        await cluster.settled(map.set('k0', change));
        await cluster.run(250);
      }
      if (busyMs === 0) throw new Error(`no digest was taken of ${size} keys`);
      highest = Math.max(highest, busyMs / (10 * SECONDS));
    }
    return highest;
  } finally {
    prototype['step'] = step;
    cluster.close();
  }
}
