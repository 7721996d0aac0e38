import { expect } from 'chai';
import type { CsError } from '../../../../core/base/errors.js';
import type { MapEntry } from '../../../../core/features/coordination/client/index.js';
import { cmapOf } from '../cluster-map/cluster-map-plugins.js';
import { runMap } from './map-run.js';
import { seeds } from '../../../support/effort.js';
import { failure, scenario } from './scenario.js';

const MIB = 1024 * 1024;

describe('the map at its limits', () => {
  scenario(
    'ends a watch that has missed changes with an error, and keeps one that has not',
    async ({ sleep, one: { map } }) => {
      await Promise.all([map.set('changed', 1), map.set('unchanged', 1)]);
      const watches = [map.watch('changed'), map.watch('unchanged'), map.watch('quiet/', { prefix: true })];
      await Promise.all(watches.slice(0, 2).map((watch) => watch.next()));
      const quiet = watches[2]!.next();
      await map.set('changed', 2);
      for (let count = 0; count < 33; count++) await map.set('large', new Uint8Array(MIB));
      expect(await failure(watches[0]!.next())).to.match(/^COMPACTED: .*32 MiB/);
      const unchanged = watches[1]!.next();
      await sleep(10);
      await Promise.all([map.set('unchanged', 2), map.set('quiet/key', 3)]);
      expect([(await unchanged).value, (await quiet).value].map(({ value }: MapEntry) => value)).to.deep.equal([2, 3]);
      expect(await failure(map.watch('key', { afterRevision: 2 ** 52 }).next())).to.match(
        /^COMPACTED: .*not from this cluster/,
      );
    },
  );

  scenario("shares cmap's limit of 5000 keys", async ({ cluster, sleep, one: { map } }) => {
    const fill = (part: number): Promise<unknown> =>
      map.transaction(Array.from({ length: 1000 }, (_, at) => ({ set: `cluster.${part}.${at}`, value: at })));
    await Promise.all([0, 1, 2, 3, 4].map(fill));
    expect(await failure(map.set('cluster.more', 1))).to.match(/^LIMIT_EXCEEDED: .*5000 keys/);
    const refusal = await cmapOf(cluster, 2)
      .set('cluster.more', 'u8', 1)
      .catch(({ spec }: CsError) => spec);
    expect(refusal).to.equal('CS_ERR_NO_SPACE');
    await sleep(2000);
    expect(cluster.node(3).host.service('clustermap')!.dump()).to.include({ keys: 5000 });
  });
});

describe('the map under faults', function () {
  this.timeout(1_800_000);

  it('is linearizable, and every watch has all changes', async () => {
    for (const seed of seeds(48)) expect((await runMap(seed)).violations, `seed ${seed}`).to.deep.equal([]);
  });
});
