import { expect } from 'chai';
import { definePlugin, type MessageView, type PluginContext, type ServiceEngine } from 'chorale/sdk';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const SERVICE = { id: 59, name: 'flood' };
const nothing = (): void => undefined;
const ENGINE = { priority: 10, version: 0, messages: [], requests: [] };
const HOOKS = { syncInit: nothing, syncProcess: () => true, syncActivate: nothing, syncAbort: nothing };

const OTHER = { id: 58, name: 'other' };
const other = definePlugin({
  name: 'other',
  version: '1.0.0',
  sdk: 1,
  service: OTHER,
  create: (): ServiceEngine => ({ ...OTHER, ...ENGINE, sync: { ...OTHER, ...HOOKS } }),
});

/** Keeps the send queue full of numbered messages, without regard to `ring.synchronizing`. */
class Flood {
  delivered = 0;
  outOfOrder = 0;
  sent = 0;
  private readonly body = Buffer.alloc(16_000);

  constructor(
    readonly ring: PluginContext['ring'],
    private readonly refillsAtDelivery: boolean,
  ) {}

  readonly send = (): void => {
    this.fill();
    this.ring.whenRoom(this.send);
  };

  private fill(): void {
    // Large messages fill the queue at little cost, and small ones take the rest.
    for (const bytes of [this.body.length, 500, 4]) {
      while (this.ring.multicast(0, [this.body.subarray(0, bytes)])) this.body.writeUInt32LE(++this.sent);
    }
  }

  readonly receive = (message: MessageView): void => {
    if (message.u32(16) !== this.delivered++) this.outOfOrder++;
    if (this.refillsAtDelivery && this.sent > 0) this.fill();
  };
}

async function floodThroughJoin(hooks: Pick<ServiceEngine, 'sync'>, refillsAtDelivery = false) {
  const floods = new Map<number, Flood>();
  const plugin = definePlugin({
    name: 'flood',
    version: '1.0.0',
    sdk: 1,
    service: SERVICE,
    create: ({ ring }): ServiceEngine => {
      const flood = new Flood(ring, refillsAtDelivery);
      floods.set(ring.nodeId, flood);
      return { ...SERVICE, ...ENGINE, messages: [flood.receive], ...hooks };
    },
  });
  const cluster = new MinimalCluster({ nodes: [1, 2, 3], plugins: () => [other, plugin], latencyMs: 2, seed: 7 });
  cluster.start(1, 2);
  await cluster.formed(1, 2);
  const flood = floods.get(1)!;
  flood.send();
  cluster.start(3);
  const runWhile = async (condition: () => boolean): Promise<void> => {
    for (let ms = 0; ms < 3000 && condition(); ms += 5) await cluster.run(5);
  };
  await runWhile(() => !flood.ring.synchronizing);
  expect(flood.ring.synchronizing).to.equal(true);
  await runWhile(() => flood.ring.synchronizing);
  const goal = flood.sent + 1;
  await runWhile(() => flood.delivered < goal);
  return { isStalled: flood.ring.synchronizing || flood.delivered < goal, outOfOrder: flood.outOfOrder };
}

describe('an engine that floods from whenRoom through a membership change', () => {
  it('lets the services synchronize, and keeps the order of its messages', async () => {
    expect(await floodThroughJoin({})).to.deep.equal({ isStalled: false, outOfOrder: 0 });
  });

  for (const steps of [1, 3]) {
    it(`lets the services synchronize if its syncProcess ends at call ${steps}`, async () => {
      let calls = 0;
      const syncProcess = (): boolean => ++calls % steps === 0;
      const sync = { ...SERVICE, ...HOOKS, syncProcess };
      expect(await floodThroughJoin({ sync })).to.include({ isStalled: false });
    });
  }
});

describe('an engine that also refills the send queue at each delivery', () => {
  it('lets the services synchronize', async () => {
    expect(await floodThroughJoin({}, true)).to.include({ isStalled: false });
    expect(await floodThroughJoin({ sync: { ...SERVICE, ...HOOKS } }, true)).to.include({ isStalled: false });
  });
});
