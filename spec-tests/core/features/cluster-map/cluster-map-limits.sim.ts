import { expect } from 'chai';
import { MessageView } from '../../../../core/base/message-view.js';
import type { CsError } from '../../../../core/base/errors.js';
import { MAX_CMAP_BYTES } from '../../../../core/features/coordination/protocol/map.js';
import { Hello } from '../../../../core/migrations/files/cluster-map.proto.js';
import { times } from '../../../support/effort.js';
import { seededRandom } from '../../../support/ring-fake.js';
import { Bench, NODES } from './cluster-map-bench.js';

describe('cmap: keys of the cluster, at their limits', () => {
  let bench: Bench;
  afterEach(() => bench?.cluster.close());

  it('wait for their turn when a thousand programs and more change them at once', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await cluster.settled(bench.cmap(1).set('cluster.count', 'u32', 0));
    const clients = Array.from({ length: 1200 }, () => bench.cmap(2));
    await cluster.settled(Promise.all(clients.map((client) => client.inc('cluster.count'))));
    expect(await cluster.settled(bench.cmap(2).get('cluster.count', 'u32'))).to.equal(clients.length);
  });

  it('have limits; a node that joins gets as many as there may be', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    cluster.crash(3);
    await cluster.formed(1, 2);
    const client = bench.cmap(1);
    const value = new Uint8Array(16_384).fill(7);
    const fill = async (): Promise<number> => {
      for (let count = 0; ; count++) {
        try {
          await client.set(`cluster.full.${count}`, 'binary', value);
        } catch (error) {
          expect((error as CsError).spec).to.equal('CS_ERR_NO_SPACE');
          return count;
        }
      }
    };
    const count = await cluster.settled(fill());
    expect(count).to.equal(Math.floor(MAX_CMAP_BYTES / (16_384 + 'cluster.full.100'.length)));
    cluster.start(3);
    await cluster.formed(...NODES);
    const [key, entry] = [`cluster.full.${count - 1}`, { type: 'binary', value }];
    expect(await cluster.settled(bench.cmap(3).get(key))).to.deep.equal(entry);
    await cluster.settled(bench.cmap(3).delete(key));
    await bench.set(2, 'cluster.color', 'red');
  });

  it('survive whatever comes from the ring', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await bench.set(1, 'cluster.color', 'red');
    const service = cluster.node(1).host.service('clustermap')!;
    const random = seededRandom(20261224);
    const { representative, seq } = {
      representative: 1,
      seq: parseInt(cluster.node(1).status.ringId!.split('.')[1]!, 16),
    };
    const version = { ring: seq, revision: 9, history: 9 };
    const messages = [
      Hello.encode({ representative, seq, version, open: true, durable: 1 }),
      Hello.encode({ representative: 0, seq: 0, open: false, file: { representative, seq, version, settled: true } }),
    ];
    let refused = 0;
    for (let i = 0; i < times(80_000); i++) {
      const kind = random(messages.length);
      const bytes = new Uint8Array([...new Uint8Array(16), ...messages[kind]!]).slice(
        0,
        16 + random(messages[kind]!.length + 1),
      );
      for (let changes = random(4); changes > 0 && bytes.length > 16; changes--) {
        bytes[16 + random(bytes.length - 16)] = random(256);
      }
      try {
        service.deliver(1, MessageView.over(bytes), 2);
      } catch (error) {
        expect((error as Error).name).to.equal('MalformedMessage');
        refused++;
      }
    }
    expect(refused).to.be.above(100);
    expect(service.state).to.equal('running');
  });
});
