import { levelOf } from '../../../core/base/features.js';
import type { SimulatedCluster } from '../../../core/sim/cluster.js';
import { Random } from '../../../core/sim/random.js';
import { CausalCluster, SATELLITE, register } from './causal-cluster.js';
import type { Program } from './causal-cluster.js';
import { ClusterRun, unequalDistances } from './cluster-run.js';
import type { ServiceRunResult } from './cluster-run.js';

export const CAUSAL = 'causal order: what a node has seen before it sends, every receiver sees first';
const FINISHES = 'causal order: every call completes';
/** Seed n has the setting at position n. */
const SETTINGS = ['loss', 'satellite', 'crash', 'short turns', 'earlier release', 'new ring'] as const;
const CHANNELS = ['cpg', 'topic', 'map', 'cmap', 'journal', 'register'] as const;
const STEPS = 50;
/** A program reads its connections in no particular order, so those count as simultaneous within this time. */
const INSTANT_MS = 0.001;

type Channel = (typeof CHANNELS)[number];
/** By `CHANNEL.NODE`: the last number. An event is `CHANNEL.NODE NUMBER`, with any padding after that. */
type Vector = Map<string, number>;

interface Observer extends Program {
  /** What it has learnt in any way, and the messages that it has sent. */
  readonly past: Vector;
  /** What its group, its subscription, its watch and its node's journal have shown. */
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
  /** By an event's number: its sender's past. */
  private readonly pasts: Vector[] = [new Map()];
  /** A message cannot wait beyond its configuration, so only reads then show the changes before it. */
  private isRingChanging = false;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'causal'));
    const setting = (this.setting = SETTINGS[(seed - 1) % SETTINGS.length]!);
    const nodes = (this.nodeIds = [1, 2, 3, 4, 5].slice(0, 3 + random.below(3)));
    const turns = setting === 'short turns' && { stepsPerTurn: () => 1 + random.below(6) };
    this.world = new CausalCluster(
      { nodes, seed, ...unequalDistances(seed), ...turns },
      setting === 'satellite',
      (node, text) => this.show(this.observers[node - 1]!, text),
    );
    this.cluster = this.world.cluster;
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds, setting } = this;
    cluster.start();
    if (setting === 'earlier release')
      for (const node of nodeIds) cluster.node(node)['services'].router.featureLevel = () => levelOf('directPath');
    await cluster.formed(...nodeIds);
    for (const node of setting === 'satellite' ? [...nodeIds, SATELLITE] : nodeIds)
      await cluster.settled(this.add(node));
    await cluster.run(300);
    if (setting !== 'satellite') cluster.lose(0.02);
    const acting = this.observers.map((one) => this.unlessDown(one, this.act(one)));
    await cluster.run(600 + this.random.below(400));
    this.changeRing();
    await cluster.settled(Promise.all(acting.filter((_, at) => !this.observers[at]!.isDown)));
    await cluster.run(300);
  }

  private changeRing(): void {
    const { cluster, setting } = this;
    const leader = this.world.replica(1).direct?.leader || 1;
    this.isRingChanging = setting === 'crash' || setting === 'new ring';
    if (setting === 'new ring') cluster.node(leader)['services'].router.ring.reform();
    if (setting !== 'crash') return;
    this.observers[leader - 1]!.isDown = true;
    cluster.crash(leader);
  }

  private async add(node: number): Promise<void> {
    const one: Observer = { ...(await this.world.programOn(node)), past: new Map(), shown: new Map(), isDown: false };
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
    await one.cpg.join('group');
    await one.client.map.set('ready', node);
  }

  private async act(one: Observer): Promise<void> {
    const { random } = this;
    const channels = one.node === SATELLITE ? CHANNELS.slice(0, 3) : CHANNELS;
    for (let step = 0; step < STEPS; step++) {
      const channel = channels[random.below(channels.length)]!;
      await this.send(one, channel);
      if (channel === 'cpg' || channel === 'topic') continue;
      if (random.below(10) === 0) this.changeLeader(one, random.below(2) === 0 ? 'coordination' : 'journal');
      if (random.below(3) === 0) await this.read(one);
    }
  }

  /** Only changes are awaited. */
  private async send(one: Observer, channel: Channel): Promise<void> {
    const { client } = one;
    const source = `${channel}.${one.node}`;
    const event = `${source} ${this.pasts.push(new Map(one.past)) - 1}`;
    // The ring carries a large entry.
    const padding = this.random.below(12) === 0 ? ' '.padEnd(34_000, 'x') : '';
    if (channel === 'cpg') await one.cpg.multicast(event);
    else if (channel === 'topic') void this.unlessDown(one, client.topic('topic').publish(event));
    else if (channel === 'map') await client.map.set(source, event + padding);
    else if (channel === 'cmap') await one.cmap!.set(`cluster.${source}`, 'string', event);
    else if (channel === 'journal') await one.journal!.append({ text: event, padding });
    else await client.service(register).set(event);
    if (channel !== 'cpg' && channel !== 'topic') return this.learn(one, event);
    // The node takes a message at once, except while it synchronizes.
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

  private show(one: Observer, event: string): void {
    note(one.shown, event);
    this.learn(one, event);
  }

  private learn(one: Observer, event: string): void {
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
    if (channelOf(event) === 'map') expectShown('topic');
    if (channelOf(event) === 'topic' && !this.isRingChanging) expectShown('map');
    if (one.journal !== undefined && !this.isRingChanging) expectShown('journal');
    const later = async (): Promise<void> => {
      await this.world.sleep(INSTANT_MS);
      expectShown('cpg', 'topic');
      const [source, number] = past.filter(([of]) => /^c?map/.test(of)).sort((a, b) => b[1] - a[1])[0] ?? [];
      if (source !== undefined) expect(source, number!, numberOf(await this.readLocally(one, source)), 'a local read');
    };
    void this.unlessDown(one, later());
  }

  private async readLocally({ client, cmap }: Observer, source: string): Promise<unknown> {
    const key = channelOf(source) === 'cmap' ? `cluster.${source}` : source;
    return cmap !== undefined && key !== source
      ? cmap.get(key, 'string')
      : (await client.map.get(key, { stale: true })).value;
  }

  private async unlessDown(one: Observer, work: Promise<unknown>): Promise<void> {
    await work.catch((error: Error) => one.isDown || this.violate(FINISHES, `node ${one.node}: ${error.message}`));
  }
}
