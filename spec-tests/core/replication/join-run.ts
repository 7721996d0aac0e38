import { definePlugin, type MessageReceiver, type Plugin, type PluginContext, type ServiceRing } from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import { sameBytes } from '../../../core/base/bytes.js';
import { turnsOf } from '../../../core/host/turns/scheduler.js';
import { MAX_BACKLOG_BYTES } from '../../../core/replication/backlog.js';
import { Fn } from '../../../core/replication/engine-wire.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { CellsClient, CellsEngine, SERVICE } from './join-service.js';

const EQUAL = 'join: all members end with the same state';
const ONCE = 'join: each call takes effect once, in its order';
const SERVED = 'join: no call on a holder waits long';
const ONLY = 'join: only the joiners receive the state';
const FRESH = 'join: no read sees an old state';
const PUNCTUAL = 'join: deadlines keep their time';
const HOLDER = 'join: a node that fetches is no holder';
const BOUNDED = 'join: a joiner holds a bounded amount of messages';
const ENDS = 'join: it ends';

const STATE_BYTES = 4 * 1024 * 1024;
const MAX_WAIT_MS = 500;
const LATENCY_MS = 10;
const POLL_MS = 10;
/** More than any message takes to reach all members. */
const SPREAD_MS = 250;

/** The disturbances during the fetch. The seeds take them in turn. */
const EVENTS = [
  'nothing',
  'the donor is killed',
  'a second node joins',
  'the ring is re-formed',
  'the donor unloads the service',
  'frames are lost',
  'unicasts are blocked',
  'the joiner has queued changes',
  'writers flood the ring',
] as const;

/** A node joins a service with a large state, while the clients of all nodes make calls. */
export function runJoin(seed: number): Promise<ServiceRunResult> {
  return new JoinRun(seed).play(ENDS);
}

class JoinRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly plugin: Plugin;
  private readonly event: (typeof EVENTS)[number];
  private readonly joiners: number[];
  private holders: number[];
  private readonly byLoading: boolean;
  private readonly hasUnicasts: boolean;
  private readonly engines = new Map<number, CellsEngine>();
  /** Bytes that each node has received, by function. */
  private readonly received = new Map<number, number[]>();
  /** The calls on holders that are not answered, and how long each has waited on a working ring. */
  private readonly waiting = new Set<{ readonly node: number; ms: number }>();
  private readonly answers: { readonly at: number; readonly count: number }[] = [];
  private readonly applied = new Map<string, number>();
  private readonly due = new Map<string, number>();
  private readonly callers = new Set<number>();
  private readonly gone = new Set<number>();
  private donor = 0;
  private isStalled = false;
  private isCalling = true;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'join'));
    this.event = EVENTS[(seed - 1) % EVENTS.length]!;
    const isFlood = this.event === 'writers flood the ring';
    const joiners = this.event === 'a second node joins' || (!isFlood && random.below(4) === 0) ? 2 : 1;
    const holders = this.event.startsWith('the donor') ? 2 : isFlood ? 1 : 1 + random.below(2);
    this.nodeIds = Array.from({ length: joiners + holders }, (_, at) => at + 1);
    // The node with the lowest id announces the expiries.
    const order = random.below(3) === 0 ? [...this.nodeIds].reverse() : this.nodeIds;
    [this.joiners, this.holders] = [order.slice(0, joiners), order.slice(joiners)];
    this.byLoading = random.below(3) === 0;
    this.hasUnicasts = this.event === 'unicasts are blocked' || isFlood || random.below(6) > 0;
    const defersMessages = random.below(2) === 0;
    this.plugin = definePlugin({
      name: SERVICE.name,
      version: '1',
      sdk: 1,
      service: SERVICE,
      create: (context) => this.createEngine(context, defersMessages),
    });
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      plugins: (node) => (this.byLoading && this.joiners.includes(node) ? [] : [this.plugin]),
      parameters: QUICK_RING,
      latencyMs: isFlood ? 1 : LATENCY_MS,
      stepsPerTurn: (node) => 2 + 3 * node,
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, joiners, holders } = this;
    const first = this.byLoading ? this.nodeIds : holders;
    cluster.start(...first);
    await cluster.formed(...first);
    const cellBytes = random.pick([1000, 100_000, STATE_BYTES / 2]);
    // Calls would take too long to fill the state.
    cluster.copyChecks.whileMuted(() => {
      for (const node of holders)
        for (let at = 0; at < STATE_BYTES; at += cellBytes)
          this.engines.get(node)!.state.cells.push(new Uint8Array(cellBytes).fill(at % 251));
    });
    for (const node of holders) this.callFrom(node);
    await this.watch(300);
    this.isStalled = this.event === 'writers flood the ring';
    for (const node of this.event === 'a second node joins' ? joiners.slice(0, 1) : joiners) this.arrive(node);
    await this.watchUntil(() => this.donor !== 0 && this.isOperational(joiners[0]!));
    this.engines.get(holders[0]!)!.sendMalformed();
    this.callFrom(joiners[0]!);
    const isEarly = random.below(2) === 0 || this.event === 'the joiner has queued changes';
    await this.watch(isEarly ? 200 + random.below(100) : random.below(1200));
    await this.disturb();
    const members = this.nodeIds.filter((node) => !this.gone.has(node));
    await this.watch(2000);
    await this.watchUntil(() => members.every((node) => this.isOperational(node) && !this.isTransferring(node)));
    this.isCalling = false;
    await this.watchUntil(() => members.every((node) => !this.callers.has(node)));
    await this.watch(4000);
    this.checkEnd(members);
  }

  private arrive(node: number): void {
    if (this.byLoading) this.cluster.node(node).host.load([{ plugin: this.plugin }]);
    else this.cluster.start(node);
  }

  private async disturb(): Promise<void> {
    const { cluster, donor, joiners, event } = this;
    if (event === 'a second node joins') this.arrive(joiners[1]!);
    if (event === 'frames are lost') cluster.lose(0.02);
    if (event === 'the ring is re-formed' || event === 'the joiner has queued changes')
      cluster.node(donor).host['reformNeeded']();
    if (event === 'writers flood the ring') await this.flood();
    if (!event.startsWith('the donor')) return;
    this.gone.add(donor);
    this.holders = this.holders.filter((node) => node !== donor);
    if (event === 'the donor is killed') cluster.crash(donor);
    else cluster.node(donor).host.unload(SERVICE.name);
  }

  /** The fetch makes no progress meanwhile. */
  private async flood(): Promise<void> {
    const { cluster } = this;
    const client = await cluster.settled(CellsClient.open(cluster.program(this.holders[0]!)));
    const padding = 'x'.repeat(200_000);
    const held = (): number => this.received.get(this.joiners[0]!)![Fn.OPERATION]!;
    let calls = 0;
    const writers = Array.from({ length: 4 }, async () => {
      while (calls * padding.length < 1.1 * MAX_BACKLOG_BYTES)
        await client.change({ key: `flood ${calls++}`, padding });
    });
    for (let before = -1; held() > before; await cluster.run(500)) before = held();
    if (held() > 1.05 * MAX_BACKLOG_BYTES) this.violate(BOUNDED, `${held()} bytes`);
    this.isStalled = false;
    await cluster.settled(Promise.all(writers));
  }

  /** One client changes and reads in turn, and now and then leaves its place to another. */
  private callFrom(node: number): void {
    const { cluster, random } = this;
    const timed = async <T>(call: Promise<T>): Promise<T> => {
      const wait = { node, ms: 0 };
      this.waiting.add(wait);
      return call.finally(() => this.waiting.delete(wait));
    };
    const calls = async (): Promise<void> => {
      let client = await CellsClient.open(cluster.program(node));
      for (let at = 0, last = 0; this.isCalling; at++) {
        const settled = this.answers.findLast((answer) => answer.at < cluster.now - SPREAD_MS)?.count ?? 0;
        const seen = await timed(client.count());
        if (this.isCalm && seen < Math.max(settled, last)) this.violate(FRESH, `node ${node} has read ${seen}`);
        const count = await timed(client.change({ key: `${node}/${at}`, ttl: 300 + random.below(2500) }));
        if (count <= last) this.violate(ONCE, `change ${count} follows ${last} on node ${node}`);
        this.answers.push({ at: cluster.now, count: (last = count) });
        if (random.below(8) > 0) continue;
        await client.finalize();
        client = await CellsClient.open(cluster.program(node));
      }
    };
    this.callers.add(node);
    calls()
      .catch((error: unknown) => this.gone.has(node) || this.violate(ONCE, `node ${node}: ${String(error)}`))
      .finally(() => this.callers.delete(node));
  }

  /** Nothing but the join delays a message. */
  private get isCalm(): boolean {
    return this.event !== 'frames are lost' && this.event !== 'writers flood the ring';
  }

  private isOperational(node: number): boolean {
    const { state, members } = this.cluster.node(node).status;
    const hasDead = this.event === 'the donor is killed' && members.some((member) => this.gone.has(member));
    return state === 'operational' && !hasDead && this.holders.every((holder) => members.includes(holder));
  }

  private isTransferring(node: number): boolean {
    return this.engines.get(node)?.isTransferring !== false;
  }

  private async watch(milliseconds: number): Promise<void> {
    const end = this.cluster.now + milliseconds;
    await this.watchUntil(() => this.cluster.now >= end);
  }

  private async watchUntil(isDone: () => boolean): Promise<void> {
    // The ring carries the state once for each joiner. With this latency and lost frames, each copy takes over half a minute.
    const limitMs = 60_000 * (this.hasUnicasts ? 1 : this.joiners.length);
    for (const end = this.cluster.now + limitMs; !isDone(); await this.cluster.run(POLL_MS)) {
      if (this.cluster.now > end) throw new Error(`not within ${limitMs} ms: ${isDone.toString()}`);
      for (const wait of this.waiting) {
        if (!this.holders.includes(wait.node) || !this.isOperational(wait.node)) continue;
        if ((wait.ms += POLL_MS) === MAX_WAIT_MS && this.isCalm) this.violate(SERVED, `on node ${wait.node}`);
      }
      this.checkHolders();
    }
  }

  private checkHolders(): void {
    const [joiner] = this.joiners as [number];
    const hasNoState = (node: number): boolean => !this.engines.get(node)?.state.cells.length;
    if (this.donor === 0 || !this.joiners.every(hasNoState)) return;
    for (const node of [...this.holders, joiner].filter((one) => this.isOperational(one))) {
      const answers = this.cluster
        .node(node)
        .host.checkDeparture({ kind: 'stop', nodes: [...this.holders, ...this.gone] });
      const { losesState, catchingUp = [] } = answers.find(({ service }) => service === SERVICE.name) ?? {};
      if (losesState !== true || !catchingUp.includes(joiner)) this.violate(HOLDER, `node ${node} counts on it`);
    }
  }

  private checkEnd(members: readonly number[]): void {
    const [first, ...others] = members.map((node) => this.engines.get(node)!.state);
    const isWhole = first!.cells.reduce((sum, { length }) => sum + length, 0) >= STATE_BYTES;
    const areEqual = others.every(
      ({ head, cells }) =>
        head.join() === first!.head.join() &&
        cells.length === first!.cells.length &&
        cells.every((cell, at) => sameBytes(cell, first!.cells[at]!)),
    );
    if (!isWhole || !areEqual) this.violate(EQUAL, [first!, ...others].map(({ head }) => head.join('/')).join());
    if (this.due.size > 0) this.violate(PUNCTUAL, `${[...this.due.keys()].join()} never expired`);
    if (this.event === 'the joiner has queued changes' && this.applied.get('queued') !== 1)
      this.violate(ONCE, `a queued change took effect ${this.applied.get('queued') ?? 0} times on its node`);
    if (this.event === 'writers flood the ring') return;
    // Without unicasts, the ring carries one copy for each joiner, and a part of another if a new ring interrupts that.
    const attempts = this.event === 'nothing' || this.event === 'frames are lost' ? 1 : 2;
    const copies = this.hasUnicasts && this.event !== 'unicasts are blocked' ? 0 : attempts * this.joiners.length;
    for (const node of this.holders) {
      const bytes = this.received.get(node)![Fn.CHUNK]!;
      if (bytes > (copies + 1 / 4) * STATE_BYTES) this.violate(ONLY, `node ${node} has received ${bytes} bytes`);
    }
  }

  private createEngine(context: PluginContext, defersMessages: boolean): CellsEngine {
    const { ring, nodeId, clock, log } = context;
    slowDown(context);
    const unicast: ServiceRing['unicast'] = (node, fn, body) =>
      this.isStalled || this.event === 'unicasts are blocked' || (this.hasUnicasts && ring.unicast!(node, fn, body));
    const multicast: ServiceRing['multicast'] = (fn, parts, guarantee) => {
      // The other messages of a join are short.
      if (this.isStalled && fn === Fn.CHUNK && parts[0]!.length > 1000) return false;
      return ring.multicast(fn, parts, guarantee);
    };
    const engine = new CellsEngine(
      {
        ...context,
        ring: Object.create(ring, { unicast: { value: unicast }, multicast: { value: multicast } }) as ServiceRing,
        log: Object.create(log, {
          log: {
            value: (_severity: string, text: string) => text.includes('sends its state') && (this.donor = nodeId),
          },
        }) as PluginContext['log'],
      },
      {
        changed: ({ key, ttl }, node) => {
          if (key === 'queued' && node === this.joiners[0]) this.applied.set(key, (this.applied.get(key) ?? 0) + 1);
          if (ttl !== undefined && !this.applied.has(key)) this.due.set(key, clock.now() + ttl);
          if (ttl !== undefined) this.applied.set(key, 1);
        },
        expired: (key) => this.checkExpiry(key),
      },
      defersMessages,
    );
    const bytes = engine.messages.map(() => 0);
    const counted = engine.messages.map((handle, fn): MessageReceiver => (message, sender) => {
      bytes[fn]! += message.length;
      handle(message, sender);
    });
    this.received.set(nodeId, bytes);
    this.engines.set(nodeId, Object.assign(engine, { messages: counted }));
    if (this.event === 'the joiner has queued changes' && nodeId === this.joiners[0]) this.queueAtJoin(engine, ring);
    return engine;
  }

  /** As a change that was in the send queue when the ring changed. */
  private queueAtJoin(engine: CellsEngine, ring: ServiceRing): void {
    const activate = engine.syncActivate.bind(engine);
    let isSent = false;
    engine.syncActivate = () => {
      activate();
      if (isSent || !engine.isTransferring || !this.holders.every((node) => ring.servicesOf!(node))) return;
      isSent = true;
      ring.multicast(Fn.OPERATION, [engine.changeMessage({ key: 'queued' })]);
    };
  }

  /** The first node to handle an expiry gives its time. */
  private checkExpiry(key: string): void {
    const lateMs = this.cluster.now - (this.due.get(key) ?? NaN);
    this.due.delete(key);
    const isUndisturbed = this.event === 'nothing' || this.event === 'unicasts are blocked';
    // The ring's formation takes a part of this.
    if (lateMs < -SPREAD_MS || (isUndisturbed && lateMs > 2 * MAX_WAIT_MS))
      this.violate(PUNCTUAL, `${key} is ${Math.round(lateMs)} ms late`);
  }
}

/** Lets the engine's long work take time, so that messages arrive in the middle of it. */
function slowDown(context: PluginContext): void {
  const turns = turnsOf(context);
  const taskOf = turns.task.bind(turns);
  turns.task = (step) => {
    let steps = 0;
    const task = taskOf(() => {
      if (++steps % 2 === 0) return step();
      pause.start(0.5);
      return false;
    });
    const pause = context.clock.timer(() => task.run());
    return task;
  };
}
