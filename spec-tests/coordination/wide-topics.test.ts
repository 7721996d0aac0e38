import { expect } from 'chai';
import type { SimulatedCluster } from 'chorale/testing';
import type { WideTopicListener, WideTopics } from '../../core/services/wide/topics.js';
import { failure, scenario } from './scenario.js';

/** Stands for the service for wide groups. It orders the topics that begin with "wide" when the test says so. */
class Backbone {
  hasRoom = true;
  readonly unordered: [data: Uint8Array, sender: number][] = [];
  private readonly listeners = new Map<number, WideTopicListener | undefined>();
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly cluster: SimulatedCluster) {
    for (const node of [1, 2]) {
      this.serve(node, {
        isWide: (name) => Buffer.from(name).toString().startsWith('wide'),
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
