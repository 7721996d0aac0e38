import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { DEVICE_TIMEOUT_MS, QuorumDevice } from './authority/quorum-device.js';
import { votequorumPlugins } from '../replication/durable/journal-cluster.js';
import { FaultyCluster } from '../../support/sim/faulty-cluster.js';
import {
  CausalCluster,
  MEMORY_PLUGINS,
  SATELLITE,
  register,
  type MemoryClients,
  type Program,
} from './causal-cluster.js';
import { ClusterRun, unequalDistances, type ServiceRunResult } from '../../system/sim/cluster-run.js';

export const CAUSAL = 'causal order: what a node has seen before it sends, every receiver sees first';
const FINISHES = 'causal order: every call completes';
/** Seed n has the setting at position n. */
const SETTINGS = [
  'loss',
  'satellite',
  'crash',
  'short turns',
  'no causal order',
  'new ring',
  'quorum device',
  'lossy node',
] as const;
const CHANNELS = ['cpg', 'topic', 'map', 'cmap', 'journal', 'register', 'evs', 'ckpt', 'counter'] as const;
const MESSAGES: readonly Channel[] = ['cpg', 'topic', 'evs'];
const DEVICE = { 'device.model': 'net', 'device.votes': 1, 'device.timeout': DEVICE_TIMEOUT_MS };
const STEPS = 50;
/** A program reads its connections in no particular order, so events on different connections count as simultaneous within this time. */
const INSTANT_MS = 0.001;

type Channel = (typeof CHANNELS)[number];
/** A vector maps each source, `CHANNEL.NODE`, to the number of its last event. An event is the text `SOURCE NUMBER`, perhaps padded. */
type Vector = Map<string, number>;

interface Observer extends Program {
  /** A satellite has none of these clients. */
  readonly memory: MemoryClients | undefined;
  /** The events that the program has learnt of in any way, and the messages that the program has sent. */
  readonly past: Vector;
  /** The events that the program's listeners and its node's journal have received. */
  readonly shown: Vector;
  isDown: boolean;
}

const channelOf = (event: string): Channel => event.split('.')[0] as Channel;
const numberOf = (event: unknown): number => Number(String(event).split(' ')[1] ?? 0);

function note(vector: Vector, event: string): void {
  const source = event.split(' ', 1)[0]!;
  vector.set(source, Math.max(vector.get(source) ?? 0, numberOf(event)));
}

/** Programs send through all kinds of service at random. Whoever learns of an event must already have its sender's past. */
export function runCausal(seed: number): Promise<ServiceRunResult> {
  return new CausalRun(seed).play(FINISHES);
}

class CausalRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: CausalCluster;
  private readonly random: Random;
  private readonly setting: (typeof SETTINGS)[number];
  private readonly observers: Observer[] = [];
  /** The past of each event's sender, indexed by the event's number. */
  private readonly pasts: Vector[] = [new Map()];
  /** A node that synchronizes does not take a message at once. */
  private isRingChanging = false;
  private device: QuorumDevice | undefined;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'causal'));
    const setting = (this.setting = SETTINGS[(seed - 1) % SETTINGS.length]!);
    const nodes = (this.nodeIds = [1, 2, 3, 4, 5].slice(0, setting === 'quorum device' ? 2 : 3 + random.below(3)));
    const turns = setting === 'short turns' && { stepsPerTurn: () => 1 + random.below(6) };
    const votes = new Map(nodes.map((node) => [node, 1]));
    const plugins = (node: number) => [
      ...(setting === 'quorum device' ? votequorumPlugins(node, DEVICE, votes) : []),
      ...MEMORY_PLUGINS,
    ];
    this.world = new CausalCluster(
      { nodes, seed, plugins, ...unequalDistances(seed), ...turns },
      setting === 'satellite',
      (node, text) => this.show(this.observers[node - 1]!, text),
      setting === 'lossy node' ? FaultyCluster : undefined,
    );
    this.cluster = this.world.cluster;
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds, setting } = this;
    cluster.start();
    // That is the level of a ring with Corosync.
    if (setting === 'no causal order')
      for (const node of nodeIds) cluster.node(node)['services'].router.sync.featureLevel = () => 0;
    await cluster.formed(...nodeIds);
    if (setting === 'quorum device') await this.startDevice();
    for (const node of setting === 'satellite' ? [...nodeIds, SATELLITE] : nodeIds)
      await cluster.settled(this.add(node));
    await cluster.run(300);
    if (cluster instanceof FaultyCluster) cluster.faults.begin({ kind: 'loss', probability: 0.3, to: [1] });
    else if (setting !== 'satellite') cluster.lose(0.02);
    const acting = this.observers.map((one) => this.unlessDown(one, this.act(one)));
    await cluster.run(600 + this.random.below(400));
    this.changeRing();
    await cluster.settled(Promise.all(acting.filter((_, at) => !this.observers[at]!.isDown)));
    await cluster.run(300);
  }

  private async startDevice(): Promise<void> {
    const device = (this.device = new QuorumDevice(this.cluster, this.nodeIds.length, 'ffsplit', false));
    // A device's client ends with an error when its node crashes.
    for (const node of this.nodeIds) device.start(node).catch(() => undefined);
    await this.cluster.run(1000);
  }

  private changeRing(): void {
    const { cluster, setting } = this;
    const leader = this.world.replica(1).direct?.leader || 1;
    const crashes = setting === 'crash' || setting === 'quorum device';
    this.isRingChanging = crashes || setting === 'new ring';
    if (setting === 'new ring') cluster.node(leader)['services'].router.ring.reform();
    if (!crashes) return;
    this.device?.stop(leader);
    this.observers[leader - 1]!.isDown = true;
    cluster.crash(leader);
  }

  private async add(node: number): Promise<void> {
    const memory = node === SATELLITE ? undefined : await this.world.memoryClientsOn(node);
    const one: Observer = {
      ...(await this.world.programOn(node)),
      memory,
      past: new Map(),
      shown: new Map(),
      isDown: false,
    };
    const each = async <T>(items: AsyncIterable<T>, eventOf: (item: T) => unknown): Promise<void> => {
      for await (const item of items) this.show(one, eventOf(item) as string);
    };
    this.observers.push(one);
    one.cpg.listen((event) => void (event.kind === 'message' && this.show(one, new TextDecoder().decode(event.data))));
    void this.unlessDown(
      one,
      each(one.client.topic('topic').subscribe(), ({ data }) => data),
    );
    void this.unlessDown(
      one,
      each(one.client.map.watch('map.', { prefix: true }), ({ value }) => value),
    );
    if (memory !== undefined) {
      memory.evs.listen(
        (event) => void (event.kind === 'message' && this.show(one, new TextDecoder().decode(event.data))),
      );
      await memory.counter.watch((event) => this.show(one, event));
      const follow = async (): Promise<void> => {
        for await (const events of one.client.service(register).bySource.watch())
          for (const event of events.filter((text) => numberOf(text) > (one.shown.get(text.split(' ')[0]!) ?? 0)))
            this.show(one, event, true);
      };
      void this.unlessDown(one, follow());
    }
    await one.cpg.join('group');
    await one.client.map.set('ready', node);
  }

  private async act(one: Observer): Promise<void> {
    const { random } = this;
    const channels = one.node === SATELLITE ? CHANNELS.slice(0, 3) : CHANNELS;
    for (let step = 0; step < STEPS; step++) {
      const channel = channels[random.below(channels.length)]!;
      await this.send(one, channel);
      if (MESSAGES.includes(channel)) continue;
      if (random.below(10) === 0) this.changeLeader(one, random.below(2) === 0 ? 'coordination' : 'journal');
      if (random.below(3) === 0) await this.read(one);
    }
  }

  /** The program awaits the result of a change, but not the delivery of a message. */
  private async send(one: Observer, channel: Channel): Promise<void> {
    const { client } = one;
    const source = `${channel}.${one.node}`;
    const event = `${source} ${this.pasts.push(new Map(one.past)) - 1}`;
    // The padding makes some entries too large for the direct path, so that the ring carries them.
    const padding = this.random.below(12) === 0 ? ' '.padEnd(34_000, 'x') : '';
    if (channel === 'cpg') await one.cpg.multicast(event);
    else if (channel === 'topic') void this.unlessDown(one, client.topic('topic').publish(event));
    else if (channel === 'map') await client.map.set(source, event + padding);
    else if (channel === 'cmap') await one.cmap!.set(`cluster.${source}`, 'string', event);
    else if (channel === 'journal') await one.journal!.append({ text: event, padding });
    else if (channel === 'evs') await one.memory!.evs.mcastJoined(new TextEncoder().encode(event));
    else if (channel === 'ckpt') await one.memory!.checkpoint.sectionOverwrite(source, event);
    else if (channel === 'counter') await one.memory!.counter.add(event);
    else await client.service(register).set(event);
    if (!MESSAGES.includes(channel)) return this.learn(one, event);
    await this.world.sleep(INSTANT_MS);
    if (!this.isRingChanging) note(one.past, event);
  }

  private async read(one: Observer): Promise<void> {
    const { random, nodeIds } = this;
    const event =
      one.node !== SATELLITE && random.below(2) === 0
        ? await one.client.service(register).get()
        : (await one.client.map.get<string>(`map.${1 + random.below(nodeIds.length)}`)).value;
    if (typeof event === 'string') this.learn(one, event);
  }

  private changeLeader(to: Observer, service: string): void {
    for (const { node, isDown } of this.observers) {
      const direct = node === SATELLITE || isDown ? undefined : this.world.replica(node, service).direct;
      if (direct !== undefined) direct.choice.successorOf = () => (to.node === SATELLITE ? 0 : to.node);
    }
  }

  private show(one: Observer, event: string, followsTopic = false): void {
    note(one.shown, event);
    this.learn(one, event, followsTopic);
  }

  private learn(one: Observer, event: string, followsTopic = false): void {
    note(one.past, event);
    const past = [...this.pasts[numberOf(event)]!];
    const expect = (source: string, wanted: number, found: number, how: string): void => {
      if (found < wanted && !one.isDown)
        this.violate(CAUSAL, `node ${one.node} has ${event.slice(0, 16)}, but ${how} lacks ${source} ${wanted}`);
    };
    const expectShown = (...channels: Channel[]): void => {
      for (const [source, number] of past)
        if (channels.includes(channelOf(source))) expect(source, number, one.shown.get(source) ?? 0, 'its listener');
    };
    if (channelOf(event) === 'map' || followsTopic) expectShown('topic');
    if (channelOf(event) === 'topic') expectShown('map', ...(one.memory ? (['register'] as const) : []));
    if (one.journal !== undefined) expectShown('journal');
    const later = async (): Promise<void> => {
      await this.world.sleep(INSTANT_MS);
      expectShown('cpg');
      if (one.memory !== undefined) expectShown('evs', 'counter');
      const [source, number] =
        past
          .filter(([of]) => /^c?map/.test(of) || (one.memory && channelOf(of) === 'ckpt'))
          .sort((a, b) => b[1] - a[1])[0] ?? [];
      if (source !== undefined) expect(source, number!, numberOf(await this.readLocally(one, source)), 'a local read');
      // A publication may be waiting for a watch, but the result of a call on the same connection follows it.
      await one.client.map.get('ready', { stale: true });
      expectShown('topic');
    };
    void this.unlessDown(one, later());
  }

  private async readLocally({ client, cmap, memory }: Observer, source: string): Promise<unknown> {
    if (channelOf(source) === 'ckpt')
      return new TextDecoder().decode((await memory!.checkpoint.read([{ sectionId: source }]))[0]);
    const key = channelOf(source) === 'cmap' ? `cluster.${source}` : source;
    return cmap !== undefined && key !== source
      ? cmap.get(key, 'string')
      : (await client.map.get(key, { stale: true })).value;
  }

  private async unlessDown(one: Observer, work: Promise<unknown>): Promise<void> {
    await work.catch((error: Error) => one.isDown || this.violate(FINISHES, `node ${one.node}: ${error.message}`));
  }
}
