import { silentLogger } from '../../../core/base/logger.js';
import { FaultyConditions, partition } from '../../support/sim/faulty-conditions.js';
import { FaultyNetwork } from '../../support/sim/faulty-network.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import { SimFrameMemory } from '../../../core/sdk/testing/sim-frame-memory.js';
import { VirtualClock } from '../../../core/sdk/testing/virtual-clock.js';
import { FaultyTransport } from '../../support/sim/faulty-transport.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { SingleRing } from '../../../core/totem/srp/single-ring.js';
import { Totem } from '../../../core/totem/totem.js';
import { MemoryStore } from './cluster.js';
import { NODE_IDS, describeRingContract, type RingFixture } from './ring-contract.js';

function simulatedTotem(): RingFixture {
  const scheduler = new Scheduler();
  const random = new Random(1);
  const conditions = new FaultyConditions(NODE_IDS.length, random.split('conditions'));
  const times = { latencyMs: 0.2, jitterMs: 0.02, selfLatencyMs: 0.05, wakeMs: 0 };
  const traits = { style: 'udpu', ...times, batchMost: 64, queueFrames: 4096 } as const;
  const observer = { sent: () => undefined, arrived: () => undefined, lost: () => undefined };
  const network = new FaultyNetwork(scheduler, traits, conditions, random.split('network'), observer);
  const positions = new Map(NODE_IDS.map((nodeId, position) => [nodeId, position]));
  const nodes = NODE_IDS.map((nodeId, position) => {
    const clock = new VirtualClock(scheduler, 1);
    const frames = SimFrameMemory.take(2048, 1024, 4);
    const transport = new FaultyTransport(frames, network, position, positions, (callback) => callback());
    const srp = new SingleRing({
      nodeId,
      transport,
      clock,
      entropy: random.split(`node ${nodeId}`),
      store: new MemoryStore(),
      logger: silentLogger,
      parameters: DEFAULT_RING_PARAMETERS,
      netmtu: 1500,
      nodes: NODE_IDS,
    });
    return { clock, transport, totem: new Totem(srp, { logger: silentLogger }) };
  });
  const node = (nodeId: number) => nodes[positions.get(nodeId)!]!;
  return {
    ring: (nodeId) => node(nodeId).totem,
    clock: (nodeId) => node(nodeId).clock,
    start: () => nodes.forEach(({ totem }) => totem.start()),
    crash: (nodeId) => {
      node(nodeId).clock.pause();
      node(nodeId).transport.kill();
    },
    isolate: (...nodeIds) => {
      const aside = nodeIds.map((nodeId) => positions.get(nodeId)!);
      conditions.clear();
      conditions.begin(partition(aside, NODE_IDS.length));
    },
    step: () => {
      if (scheduler.next === Infinity) return false;
      scheduler.step();
      return true;
    },
  };
}

describeRingContract('Totem in the simulator', simulatedTotem, [
  'safeDelivery',
  'membershipHints',
  'proxySend',
  'orderPosition',
  'appendInPlace',
  'contact',
  'readBarrier',
]);
