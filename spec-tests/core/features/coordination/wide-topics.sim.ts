import { expect } from 'chai';
import { connect } from 'chorale';
import type { SimulatedCluster } from 'chorale/testing';
import { IDLE_DISK } from '../../../../core/base/service-disk.js';
import { SimulatedProgram } from '../../../../core/sdk/testing/program.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SimulatedRings } from '../../../support/sim/rings.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import { coordinationPlugin } from '../../../../core/features/coordination/engine/index.js';
import { cpgPlugin } from '../../../../core/services/cpg/index.js';
import { widePlugin } from '../../../../core/features/rings/wide/index.js';
import type { WideTopicListener, WideTopics } from '../../../../core/features/rings/wide/topics.js';
import { failure, scenario } from './scenario.js';

/** Stands for the service for wide groups. It orders the topics that begin with "wide" when the test says so. */
class Backbone {
  hasRoom = true;
  prefix = 'wide';
  readonly unordered: [data: Uint8Array, sender: number][] = [];
  private readonly listeners = new Map<number, WideTopicListener | undefined>();
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly cluster: SimulatedCluster) {
    for (const node of [1, 2]) {
      this.serve(node, {
        isWide: (name) => Buffer.from(name).toString().startsWith(this.prefix),
        publish: (parts) => this.hasRoom && this.unordered.push([Buffer.concat(parts), node]) > 0,
        whenRoom: (listener) => void this.waiting.push(listener),
        listen: (listener) => void this.listeners.set(node, listener),
      });
    }
  }

  serve(node: number, topics: WideTopics | undefined): void {
    const { engine } = this.cluster.node(node).host.service('coordination')!;
    (engine as unknown as { serveWide(topics: WideTopics | undefined): void }).serveWide(topics);
  }

  order(): void {
    this.hasRoom = true;
    for (const listener of this.waiting.splice(0)) listener();
    for (const [data, sender] of this.unordered.splice(0))
      for (const listener of this.listeners.values()) listener?.message(data, sender);
  }
}

describe('wide topics', () => {
  it('reach the subscribers on all rings in one order, also with 1 MiB, and other topics stay in their ring', async () => {
    const rings = new SimulatedRings({
      rings: { a: [1, 2], b: [3] },
      wide: ['news*'],
      plugins: (_, options) => [cpgPlugin(), coordinationPlugin(), widePlugin(options)],
      capabilities: () => ({ disk: () => IDLE_DISK }),
      hasPromises: true,
    });
    const clientOn = (node: number) => {
      const clock = new VirtualClock(rings.scheduler, 1, (callback) => callback());
      return connect(new SimulatedProgram((name) => rings.node(node).connect(name), clock, new Random(node)));
    };
    const seen: Record<string, unknown[]> = {};
    const read = async (name: string, subscription: AsyncIterable<{ data: unknown }>): Promise<void> => {
      for await (const { data } of subscription) (seen[name] ??= []).push(String(data).slice(0, 5));
    };
    const use = async (): Promise<void> => {
      const clients = await Promise.all([2, 3].map(clientOn));
      for (const client of clients) {
        for (const name of ['news', 'sport']) {
          const subscription = client.topic(name).subscribe();
          void read(`${name} on ${client.nodeId}`, subscription);
          await subscription.ready;
        }
      }
      await clients[0]!.topic('sport').publish('near');
      await Promise.all(clients.map((client) => client.topic('news').publish(client.nodeId)));
      await clients[1]!.topic('news').publish('large'.padEnd(1 << 20));
    };
    try {
      rings.start();
      await rings.connected();
      const used = use();
      await rings.until(() => seen['news on 2']?.length === 3 && seen['news on 3']?.length === 3, 'the messages');
      await used;
      expect(seen['news on 2']).to.have.members(['2', '3', 'large']);
      expect(seen).to.deep.equal({
        'sport on 2': ['near'],
        'news on 2': seen['news on 3'],
        'news on 3': seen['news on 2'],
      });
    } finally {
      rings.close();
    }
  });

  scenario('wait for the other rings, in order, and delay no local topic', async ({ cluster, one, two, sleep }) => {
    const backbone = new Backbone(cluster);
    const [wide, local] = [two.topic('wide').subscribe(), two.topic('local').subscribe()];
    await Promise.all([wide.ready, local.ready]);
    backbone.hasRoom = false;
    let isAnswered = false;
    const published = Promise.all([1, 2].map((n) => one.topic('wide').publish(n))).then(() => (isAnswered = true));
    const late = failure(one.topic('wide').publish('given up', { timeoutMs: 100 }));
    await one.topic('local').publish('near');
    expect((await local.next()).value).to.deep.equal({ data: 'near', nodeId: 1 });
    expect(await late).to.match(/^OUTCOME_UNKNOWN/);
    await sleep(10);
    expect(isAnswered).to.equal(false);
    backbone.unordered.push([Uint8Array.of(0xff), 7]);
    backbone.order();
    await published;
    void one.topic('wide').publish(3);
    await sleep(10);
    backbone.order();
    for (const data of [1, 2, 3]) expect((await wide.next()).value).to.deep.equal({ data, nodeId: 1 });
  });

  scenario('deliver no late message to a topic that has become local', async ({ cluster, one, two, sleep }) => {
    const backbone = new Backbone(cluster);
    const subscription = two.topic('wide').subscribe();
    await subscription.ready;
    const late = failure(one.topic('wide').publish(1));
    await sleep(10);
    backbone.prefix = 'other';
    backbone.order();
    expect(await late).to.match(/^OUTCOME_UNKNOWN.*made the topic local/);
    await one.topic('wide').publish(2);
    expect((await subscription.next()).value).to.deep.equal({ data: 2, nodeId: 1 });
  });

  scenario('tell the outcome of each call when the service stops', async ({ cluster, one, sleep }) => {
    const backbone = new Backbone(cluster);
    const sent = failure(one.topic('wide').publish(1));
    await sleep(10);
    backbone.hasRoom = false;
    const unsent = failure(one.topic('wide').publish(2));
    await sleep(10);
    backbone.serve(1, undefined);
    expect(await sent).to.match(/^OUTCOME_UNKNOWN/);
    expect(await unsent).to.match(/^UNAVAILABLE.*stopped on node 1/);
  });
});
