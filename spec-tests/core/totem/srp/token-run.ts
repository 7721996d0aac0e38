import { Guarantee, type MessageReceiver } from '../../../../core/base/ring.js';
import { definePlugin, type PluginContext } from '../../../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../../../core/host/contract/service-engine.js';
import type { ServiceRing } from '../../../../core/host/contract/service-ring.js';
import { bodyOf } from '../../../../core/client/protocol/packet.js';
import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { keepRingOrder } from '../../replication/durable/ring-order.js';
import type { NetworkFault } from '../../../support/sim/faulty-conditions.js';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../../../core/totem/srp/parameters.js';
import { FrameType } from '../../../../core/totem/wire/header.js';
import { FaultyCluster } from '../../../support/sim/faulty-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

export const TokenProperty = {
  COST: 'token: a call costs no more than the manual says',
  DELAY: 'token: no call waits for the end of a rest',
  RATE: 'token: healthy nodes keep their rate beside a lossy one',
} as const;

const HOP_MS = 0.1;
const LEASES = { hostTimeoutMs: 500, detectsExits: true };

/** Seed n runs the episode at position n, and later seeds repeat them. */
export const TOKEN_EPISODES = [
  { name: 'messageCosts', size: 3 },
  { name: 'durableCosts', size: 3 },
  { name: 'lostPackets', size: 4 },
  { name: 'competingSenders', size: 5 },
  { name: 'lossyNode', size: 3 },
  { name: 'lossyNode', size: 5, parameters: LEASES },
  { name: 'lossyNode', size: 3, parameters: { tokenOnDemand: false, detectsExits: true } },
  { name: 'latePackets', size: 3 },
  { name: 'safeCosts', size: 3 },
  { name: 'lostPackets', size: 4, parameters: { sequencer: true } },
  { name: 'lossyNode', size: 3, parameters: { sequencer: true } },
] as const satisfies { name: string; size: number; parameters?: Partial<RingParameters> }[];

/** Totals of all nodes. A wake-up is a batch of received packets. */
type Cost = Record<'packets' | 'tokens' | 'wakeups' | 'syncs', number>;
type Call = () => Promise<unknown>;

/** The costs and delays of calls on a ring whose token moves on demand. sequencer-run.ts has the rules of the sequencer. */
class TokenRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: FaultyCluster;
  private readonly episode: (typeof TOKEN_EPISODES)[number];
  private cost: Cost = { packets: 0, tokens: 0, wakeups: 0, syncs: 0 };
  /** By node, the CPG messages that it has delivered. */
  private readonly delivered = new Map<number, number>();

  constructor(seed: number) {
    super();
    const episode = (this.episode = TOKEN_EPISODES[(seed - 1) % TOKEN_EPISODES.length]!);
    this.nodeIds = Array.from({ length: episode.size }, (_, i) => i + 1);
    const parameters = {
      ...DEFAULT_RING_PARAMETERS,
      sequencer: false,
      ...('parameters' in episode && episode.parameters),
    };
    this.cluster = new FaultyCluster({ nodes: this.nodeIds, seed, parameters, latencyMs: HOP_MS });
  }

  protected async go(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodeIds);
    // The health reports of a new ring end meanwhile.
    await this.cluster.run(8000);
    for (const node of this.nodeIds) this.count(node);
    if (this.episode.name !== 'lossyNode')
      for (const node of this.nodeIds) keepRingOrder(this.cluster.node(node).host.service('coordination')!.durability!);
    await this.cluster.settled(this[this.episode.name]());
  }

  private async messageCosts(): Promise<void> {
    const [one, two] = [await this.sender(1), await this.sender(2)];
    await this.costs('a message of the last sender', two, two, 0, { packets: 5, tokens: 3, wakeups: 5, syncs: 0 });
    await this.costs('a message of its successor', one, two, 2, { packets: 7, tokens: 4, wakeups: 7, syncs: 0 });
    const exchange = (): Promise<unknown> =>
      two()
        .then(() => this.sleep(5 * HOP_MS))
        .then(one);
    await this.costs('two messages in turns', one, exchange, 10, { packets: 12, tokens: 6, wakeups: 12, syncs: 0 });
  }

  private async durableCosts(): Promise<void> {
    const { map } = await connect(this.cluster.program(2));
    const write = (): Promise<unknown> => map.set('key', 1);
    await this.costs('a write', write, write, 6, { packets: 9, tokens: 3, wakeups: 9, syncs: 3 });
    await this.costs('a read', write, () => map.get('key'), 3, { packets: 8, tokens: 6, wakeups: 8, syncs: 0 });
    for (const node of this.nodeIds) this.cluster.disk(node).volume.latencyMs = 4;
    await this.costs('a write to slow disks', write, write, 62, { packets: 12, tokens: 6, wakeups: 12, syncs: 3 });
  }

  private async safeCosts(): Promise<void> {
    const send = await this.plainSenders();
    /** Node 1 sends, and then takes as long as a client does. */
    const call = (until: number, answerer = 0): Promise<void> =>
      send(1, until, Guarantee.SAFE, answerer).then(() => this.sleep(HOP_MS / 2));
    const own = (): Promise<void> => call(1);
    const row = async (): Promise<void> => {
      for (let i = 0; i < 20; i++) await own();
    };
    await this.costs('a safe message', own, () => call(3), 5, { packets: 8, tokens: 6, wakeups: 8, syncs: 0 });
    await this.costs('20 in a row', own, row, 87, { packets: 115, tokens: 75, wakeups: 115, syncs: 0 });
    await row();
    await this.takes('the last of a row', () => call(3), 2 + 7 * HOP_MS);
    await row();
    await this.takes('a message of another member after a row', () => send(3, 3, Guarantee.SAFE), 7 * HOP_MS);
    await row();
    await this.takes('an agreed message after a row', () => send(1, 3, Guarantee.AGREED), 3 * HOP_MS);
    const exchange = (): Promise<void> => call(2, 2);
    for (let i = 0; i < 16; i++) await exchange();
    await this.costs('an answered one', exchange, exchange, 11, { packets: 17, tokens: 12, wakeups: 17, syncs: 0 });
    const awaited = async (): Promise<void> => {
      for (let i = 0; i < 100; i++) await call(3);
    };
    await awaited();
    await this.takes('a row of 100 that are each awaited on another node', awaited, 2 + 700 * HOP_MS);
  }

  private async lostPackets(): Promise<void> {
    const [one, three] = [await this.sender(1), await this.sender(3)];
    const { map } = await connect(this.cluster.program(1));
    const everywhere = async (): Promise<void> => {
      const before = this.delivered.get(3)!;
      await one();
      while (this.delivered.get(3) === before) await this.sleep(0.5);
    };
    const { HOLD_CANCEL, MCAST, ORF_TOKEN } = FrameType;
    const cases: [string, Partial<NetworkFault & { kind: 'loss' }>, forMs: number, Call, withinMs: number][] = [
      ['a request', { types: [HOLD_CANCEL] }, 1, three, 4],
      ['the token between two other nodes', { types: [ORF_TOKEN], from: [1] }, 1, three, 4],
      ['the last message', { types: [MCAST] }, 1, everywhere, 7],
      ['the reports of the disks', { types: [HOLD_CANCEL] }, 2, () => map.set('key', 1), 9],
      ['every request to the last sender', { types: [HOLD_CANCEL], from: [2], to: [0] }, 100, three, 15],
    ];
    for (const [what, loss, forMs, call, withinMs] of cases) {
      await one();
      await this.sleep(20);
      const ended = this.during({ ...loss, kind: 'loss', probability: 1 }, () => this.sleep(forMs));
      await this.takes(`after the loss of ${what}, a call`, call, withinMs);
      await ended;
    }
  }

  /** The pauses differ, so that requests meet the token at every point of its way. Node 1 sends all the time in the second half. */
  private async competingSenders(): Promise<void> {
    const [first, ...others] = await Promise.all(this.nodeIds.map((node) => this.sender(node)));
    const send = async (call: Call, pauseMs: number): Promise<void> => {
      for (const end = this.cluster.now + 150; this.cluster.now < end; await this.sleep(pauseMs))
        await this.takes('a message', call, 2 * HOP_MS * this.nodeIds.length);
    };
    await this.sleep(20);
    for (const pauseMs of [7, 0.15])
      await Promise.all([send(first!, pauseMs), ...others.map((call, i) => send(call, 3 + 0.37 * i))]);
  }

  /** Requests and reports of a late token arrive when it has come to rest elsewhere. */
  private async latePackets(): Promise<void> {
    const calls = await Promise.all(this.nodeIds.map((node) => this.sender(node)));
    const send = async (call: Call, i: number): Promise<void> => {
      for (const end = this.cluster.now + 600; this.cluster.now < end; await this.sleep(0.3 + 4 * i))
        await this.takes('a message', call, 40);
    };
    await this.during({ kind: 'reorder', probability: 0.3, delayMs: 6 }, () => Promise.all(calls.map(send)));
  }

  private async lossyNode(): Promise<void> {
    const clients = await Promise.all(this.nodeIds.map((node) => connect(this.cluster.program(node))));
    const rates = (ms: number): Promise<number[]> =>
      Promise.all(
        clients.map(async ({ map }, i) => {
          await this.sleep(3 * i);
          const began = this.cluster.now;
          let count = 0;
          for (; this.cluster.now < began + ms; count++) await map.set('key', 1).then(() => this.sleep(20));
          return count / (this.cluster.now - began);
        }),
      );
    const before = await rates(300);
    const after = await this.during({ kind: 'loss', probability: 0.3, to: [2] }, () => rates(2500));
    const shares = after.map((rate, i) => rate / before[i]!).filter((_, i) => i !== 2);
    if (Math.min(...shares) < 0.8) this.violate(TokenProperty.RATE, `they keep ${shares.join(', ')}`);
  }

  /** Checks the median of several calls, since periodic work adds to some. Each call follows `prepare` and a pause. */
  private async costs(what: string, prepare: Call, call: Call, hops: number, most: Cost): Promise<void> {
    const costs: (Cost & { hops: number })[] = [];
    for (let i = 0; i < 9; i++) {
      await prepare();
      await this.sleep(20);
      this.cost = { packets: 0, tokens: 0, wakeups: 0, syncs: 0 };
      const tookMs = await this.takes(what, call, 20);
      await this.sleep(10);
      costs.push({ ...this.cost, hops: Math.floor(tookMs / HOP_MS) });
    }
    for (const [name, limit] of Object.entries({ ...most, hops })) {
      const median = costs.map((cost) => cost[name as keyof Cost]).sort((a, b) => a - b)[costs.length >> 1]!;
      if (median > limit) this.violate(TokenProperty.COST, `${what} takes ${median} ${name}, not ${limit}`);
    }
  }

  private async takes(what: string, call: Call, withinMs: number): Promise<number> {
    const began = this.cluster.now;
    await call();
    const tookMs = this.cluster.now - began;
    if (tookMs > withinMs) this.violate(TokenProperty.DELAY, `${what} takes ${tookMs.toFixed(2)} ms`);
    return tookMs;
  }

  private count(node: number): void {
    const ring = this.cluster.node(node)['ring'];
    const receive = ring.receive.bind(ring);
    ring.receive = (batch) => {
      const before = ring.statistics.tokensReceived;
      this.cost.wakeups++;
      this.cost.packets += batch.count;
      receive(batch);
      this.cost.tokens += ring.statistics.tokensReceived - before;
    };
    const { volume } = this.cluster.disk(node);
    volume.fails = (op) => {
      if (op === 'write') this.cost.syncs++;
      return false;
    };
  }

  /** A group member's call that sends one message and waits for its delivery. */
  private async sender(node: number): Promise<Call> {
    const { clock, pid } = this.cluster.program(node);
    const client = new CpgClient(this.cluster.node(node).connect('cpg'), { pid, clock });
    let done = (): void => undefined;
    client.listen((event) => {
      if (event.kind !== 'message') return;
      this.delivered.set(node, (this.delivered.get(node) ?? 0) + 1);
      if (event.data[0] === node) done();
    });
    await client.join('group');
    return () => Promise.all([new Promise<void>((resolve) => (done = resolve)), client.multicast(Uint8Array.of(node))]);
  }

  /** Loads a service without clients. The call ends when node `until` delivers the message, or the answer of `answerer` to it. */
  private async plainSenders(): Promise<
    (from: number, until: number, guarantee: Guarantee, answerer?: number) => Promise<void>
  > {
    const rings = new Map<number, ServiceRing>();
    const waiting = new Map<string, () => void>();
    const service = { id: 51, name: 'plain' };
    const create = ({ ring, nodeId }: PluginContext): ServiceEngine => {
      rings.set(nodeId, ring);
      const deliver: MessageReceiver = (message) => {
        const [number, answerer] = bodyOf(message);
        if (answerer === nodeId) ring.multicast(0, [Uint8Array.of(number!, 0)], Guarantee.SAFE);
        if (answerer === 0 && waiting.has(`${nodeId} ${number}`)) {
          // The simulator runs promise callbacks at once only after a program's timer.
          void this.sleep(0).then(waiting.get(`${nodeId} ${number}`));
          waiting.delete(`${nodeId} ${number}`);
        }
      };
      return { ...service, priority: 10, version: 0, messages: [deliver] };
    };
    const plugin = definePlugin({ name: 'plain', version: '1', sdk: 1, service, create });
    for (const node of this.nodeIds) this.cluster.node(node).host.load([{ plugin }]);
    await this.sleep(8000);
    let number = 0;
    return (from, until, guarantee, answerer = 0) => {
      number = (number + 1) % 256;
      rings.get(from)!.multicast(0, [Uint8Array.of(number, answerer)], guarantee);
      return new Promise((resolve) => waiting.set(`${until} ${number}`, resolve));
    };
  }

  private during<T>(fault: NetworkFault, work: () => Promise<T>): Promise<T> {
    const conditions = this.cluster.faults;
    conditions.begin(fault);
    return work().finally(() => conditions.end(fault));
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.program(1).clock.timer(resolve).start(ms));
  }
}

export function runToken(seed: number): Promise<ServiceRunResult> {
  return new TokenRun(seed).play(TokenProperty.DELAY);
}
