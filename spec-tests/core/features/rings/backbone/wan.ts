import { Connector } from '../../../../../core/features/rings/backbone/connector.js';
import { ringsViewOf } from '../../../../../core/features/rings/backbone/view.js';
import { silentLogger, type Logger } from '../../../../../core/base/logger.js';
import { provide } from '../../../../../core/host/contract/capabilities.js';
import { definePlugin, type Plugin } from '../../../../../core/host/contract/plugin.js';
import { DEFAULT_SLOTS } from '../../../../../core/totem/net/frame-pool.js';
import { ChoraleNode } from '../../../../../core/daemon/node/node.js';
import type { RingsView } from '../../../../../core/client/protocol/control.proto.js';
import { cpgPlugin } from '../../../../../core/services/cpg/index.js';
import { quorumPlugin } from '../../../../../core/services/quorum/index.js';
import { widePlugin, type WideEngine } from '../../../../../core/features/rings/wide/index.js';
import { RING_LINKS } from '../../../../../core/features/rings/wide/links.js';
import { WIDE_LIST } from '../../../../../core/features/rings/wide/list.js';
import { Bottleneck } from '../../../../support/sim/bottleneck.js';
import { FaultyConditions, type NetworkFault } from '../../../../support/sim/faulty-conditions.js';
import { FaultyNetwork, type NetworkObserver } from '../../../../support/sim/faulty-network.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../../../core/sdk/testing/scheduler.js';
import { SimFrameMemory } from '../../../../../core/sdk/testing/sim-frame-memory.js';
import { VirtualClock } from '../../../../../core/sdk/testing/virtual-clock.js';
import { VirtualLinks } from '../../../../support/sim/virtual-links.js';
import { FaultyTransport } from '../../../../support/sim/faulty-transport.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../../core/totem/srp/parameters.js';
import { AnnouncementNetwork, settingsOf } from './announcement-network.js';

const LIST = {
  configured: () => ['wide*'],
  follow: () => undefined,
  announce: () => undefined,
  reform: () => undefined,
};
const SLOT_BYTES = 1536;
/** A slow LAN, because the simulation's cost grows with the rotations of the local tokens. */
const LOCAL_MS = 0.5;
const PING_MS = 97;
const TICK_MS = 5;
const direct = (callback: () => void): void => callback();

export interface WanOptions {
  readonly seed: number;
  readonly sites: number;
  readonly nodesEach: number;
  readonly oneWayMs: number;
  /** The latency of the sites' own rings. */
  readonly localMs?: number;
  readonly hasRelay?: boolean;
  /** The sites find each other by multicast. Otherwise they use the seeds, by default node 1. */
  readonly hasMulticast?: boolean;
  readonly seeds?: readonly number[];
  /** No ring sends the messages that measure `local`. */
  readonly isIdle?: boolean;
  readonly log?: (text: string) => void;
}

/** Latencies in classes of 1 %, so that an hour of them fits in memory. */
export class Latencies {
  count = 0;
  private readonly classes = new Float64Array(2500);

  add(ms: number): void {
    this.count++;
    this.classes[Math.max(0, Math.round(100 * Math.log(1000 * ms)))]!++;
  }

  percentile(share: number): number {
    let left = share * this.count;
    return Math.exp(this.classes.findIndex((count) => (left -= count) <= 0) / 100) / 1000;
  }
}

/** A node with the wide service, discovery, and the backbone on knet. */
export interface WanNode {
  readonly nodeId: number;
  readonly node: ChoraleNode;
  readonly wide: WideEngine;
  readonly connector: Connector;
  sent: number;
  delivered: number;
  digest: number;
}

/** Sites with one ring each, and the lines between them. */
export class Wan {
  readonly scheduler = new Scheduler();
  readonly nodes: WanNode[] = [];
  /** From sending to self-delivery, of a message within a ring and of a wide one. */
  local = new Latencies();
  wide = new Latencies();
  /** From sending to each node's delivery. */
  everywhere = new Latencies();
  /** Membership changes of the backbone, of a ring, or of the wide order, and messages out of order. */
  readonly events: string[] = [];
  /** Called for each frame that a node receives on its own ring. */
  onFrame: (nodeId: number) => void = () => undefined;
  private readonly random: Random;
  private readonly lines: FaultyConditions;
  private readonly backbone: FaultyNetwork;
  readonly announcements = new AnnouncementNetwork(this.scheduler);
  private readonly nodeIds: number[];
  private readonly frames: SimFrameMemory[] = [];

  constructor(private readonly options: WanOptions) {
    const { seed, sites, nodesEach } = options;
    this.random = new Random(seed, 'wan');
    this.nodeIds = Array.from({ length: sites * nodesEach }, (_, position) => position + 1);
    this.lines = new FaultyConditions(this.nodeIds.length, this.random.split('lines'));
    this.backbone = this.networkOf('backbone', this.lines);
    this.announcements.hasMulticast = options.hasMulticast === true;
    this.announcements.delayMs = (from, to) => {
      const { lost, delayMs } = this.lines.fateOf(positionOf(from), positionOf(to), -1, 100);
      const queueingMs = lost === '' ? this.backbone.queueingMs(positionOf(from), positionOf(to), 200) : Infinity;
      return queueingMs < Infinity ? delayMs + queueingMs + LOCAL_MS : undefined;
    };
    this.onLines({ kind: 'delay', leastMs: options.oneWayMs });
    for (let site = 0; site < sites; site++) this.startSite(site);
  }

  /** As `chorale rings` on each node. */
  get views(): RingsView[] {
    return this.nodes.map(({ nodeId, wide: { status }, connector: { findings, backbone } }) =>
      ringsViewOf({
        names: {},
        nodeId,
        config: { name: status.ring, wide: status.wide, rings: [] },
        hasAddress: true,
        wide: status,
        findings,
        backbone: backbone?.view,
        remembered: [],
        problems: [],
      }),
    );
  }

  /** Applies a fault between all sites. Returns the function that ends it. */
  onLines(fault: NetworkFault & { kind: 'loss' | 'delay' }): () => void {
    const faults = Array.from({ length: this.options.sites }, (_, site) => {
      const from = this.positionsOf(site);
      return { ...fault, from, to: [...this.nodeIds.keys()].filter((position) => !from.includes(position)) };
    });
    for (const one of faults) this.lines.begin(one);
    return () => faults.forEach((one) => this.lines.end(one));
  }

  /** Gives both directions of a site's line a rate and a queue, which its gateways share. */
  limit(site: number, megabits: number, queueMs: number): Bottleneck[] {
    const inside = this.positionsOf(site);
    const outside = [...this.nodeIds.keys()].filter((position) => !inside.includes(position));
    const both = [
      new Bottleneck(outside, inside, 1e6 * megabits, queueMs),
      new Bottleneck(inside, outside, 1e6 * megabits, queueMs),
    ];
    this.backbone.bottlenecks.push(...both);
    return both;
  }

  /** Cuts the backbone's links between two sets of node ids. Returns the function that repairs them. */
  cut(some: readonly number[], others = this.nodeIds.filter((nodeId) => !some.includes(nodeId))): () => void {
    const links = some.flatMap((a) => others.flatMap((b) => [[a - 1, b - 1] as const, [b - 1, a - 1] as const]));
    const fault = { kind: 'cut', links } as const;
    this.lines.begin(fault);
    return () => this.lines.end(fault);
  }

  /** Each direction of each line drops everything for about `burstMs` at a time, for that share of the time. */
  loseInBursts(share: number, burstMs: number): void {
    const { scheduler, lines } = this;
    const random = this.random.split('bursts');
    const next = (fault: NetworkFault): void =>
      scheduler.call(scheduler.now + random.exponential(burstMs / share - burstMs), () => {
        lines.begin(fault);
        scheduler.call(scheduler.now + random.exponential(burstMs), () => {
          lines.end(fault);
          next(fault);
        });
      });
    const sites = Array.from({ length: this.options.sites }, (_, site) => this.positionsOf(site));
    for (const from of sites) for (const to of sites) if (from !== to) next({ kind: 'loss', probability: 1, from, to });
  }

  /** Runs until every ring has two gateways on one backbone, and forgets what has happened so far. */
  connect(): void {
    const { sites } = this.options;
    const isConnected = ({ wide: { status } }: WanNode): boolean =>
      status.state === 'connected' && status.rings.filter(({ gateways }) => gateways.length === 2).length === sites;
    for (let seconds = 0, steady = 0; steady < 3; seconds++) {
      if (seconds === 60) throw new Error(`the sites have not connected: ${this.events.slice(-20).join('\n')}`);
      this.run(1);
      steady = this.nodes.every(isConnected) ? steady + 1 : 0;
    }
    this.events.length = 0;
  }

  /** The nodes together offer `rate` messages a second. Returns the number that back-pressure refused. */
  run(seconds: number, rate = 0, bytes = 1000, nodes = this.nodes): number {
    const { scheduler } = this;
    const message = new Uint8Array(bytes);
    const view = new DataView(message.buffer);
    let [due, refused] = [0, 0];
    for (let tick = 0; tick < (1000 * seconds) / TICK_MS; tick++) {
      for (due += (rate * TICK_MS) / 1000; due >= 1; due--) {
        const sender = nodes[this.random.below(nodes.length)]!;
        view.setFloat64(0, scheduler.now);
        view.setUint32(8, sender.sent);
        if (sender.wide.topics.publish([message])) sender.sent++;
        else refused++;
      }
      scheduler.runUntil(scheduler.now + TICK_MS);
    }
    return refused;
  }

  close(): void {
    for (const frames of this.frames.splice(0)) frames.recycle();
  }

  private positionsOf(site: number): number[] {
    return Array.from({ length: this.options.nodesEach }, (_, at) => site * this.options.nodesEach + at);
  }

  private networkOf(
    name: string,
    conditions: FaultyConditions,
    latencyMs = LOCAL_MS,
    observer: NetworkObserver = {},
  ): FaultyNetwork {
    const traits = {
      style: 'udpu',
      latencyMs,
      jitterMs: LOCAL_MS / 10,
      selfLatencyMs: LOCAL_MS / 4,
    } as const;
    const limits = { wakeMs: 0, batchMost: 64, queueFrames: 4096 };
    return new FaultyNetwork(this.scheduler, { ...traits, ...limits }, conditions, this.random.split(name), observer);
  }

  private takeFrames(slots: number): SimFrameMemory {
    this.frames.push(SimFrameMemory.take(SLOT_BYTES, slots, 8));
    return this.frames.at(-1)!;
  }

  private startSite(site: number): void {
    const ids = this.positionsOf(site).map((position) => position + 1);
    const network = this.networkOf(
      `site ${site}`,
      new FaultyConditions(ids.length, this.random),
      this.options.localMs,
      {
        arrived: (_packet, to) => this.onFrame(ids[to]!),
      },
    );
    const positions = new Map(ids.map((nodeId, position) => [nodeId, position]));
    for (const [nodeId, position] of positions) {
      const [clock, entropy] = [new VirtualClock(this.scheduler, 1), this.random.split(`node ${nodeId}`)];
      const connector = this.connectorOf(nodeId, ids, `site${site}`, clock);
      const plugins = [
        cpgPlugin(),
        quorumPlugin(false),
        widePlugin({ ring: `site${site}` }),
        this.pingPlugin(position === 0 && this.options.isIdle !== true),
      ];
      const node = new ChoraleNode({
        clock,
        entropy,
        store: memoryStore(),
        loggerOf: () => this.loggerOf(nodeId),
        transport: new FaultyTransport(this.takeFrames(4096), network, position, positions, direct),
        options: {
          nodeId,
          peers: ids.map((id) => ({ nodeId: id, address: addressOf(id) })),
          parameters: DEFAULT_RING_PARAMETERS,
        },
        plugins: plugins.map((plugin) => ({ plugin })),
        capabilities: { ...provide(RING_LINKS, () => connector), ...provide(WIDE_LIST, () => LIST) },
      });
      node.onConfiguration(({ members }) => this.events.push(`node ${nodeId} is on a ring of ${members}`));
      node.start();
      const wide = node.host.service('wide')!.engine as WideEngine;
      this.follow({ nodeId, node, wide, connector, sent: 0, delivered: 0, digest: 0 });
    }
  }

  private connectorOf(nodeId: number, ids: readonly number[], ring: string, clock: VirtualClock): Connector {
    const address = addressOf(nodeId);
    const settings = {
      ...settingsOf(ring, ids, nodeId, addressOf, { seeds: (this.options.seeds ?? [1]).map(addressOf) }),
      minTokenMs: 3000,
      hasRelay: this.options.hasRelay === true,
    };
    const connector: Connector = new Connector({ nodeId, address, port: 5416, mtu: 1280 }, settings, {
      ...this.announcements.bindingsOf(address, clock),
      store: memoryStore(),
      log: this.loggerOf(nodeId),
      isConnected: () => true,
      openLink: (_options, log, done) =>
        this.scheduler.call(this.scheduler.now, () => {
          const transport = VirtualLinks.make({
            links: { count: 1, mode: 'passive', mtu: 1280, lastSeq: 0 },
            networks: [this.backbone],
            node: nodeId - 1,
            nodeIds: this.nodeIds,
            tokenMs: 3000,
            frames: this.takeFrames(DEFAULT_SLOTS),
            clock,
            log,
            guard: direct,
          });
          done({ transport });
        }),
    });
    this.announcements.receivers.set(address, connector.discovery);
    return connector;
  }

  private follow(one: WanNode): void {
    const next = new Map<number, number>();
    this.nodes.push(one);
    one.wide.topics.listen({
      message: (data, sender) => {
        const view = new DataView(data.buffer, data.byteOffset, data.length);
        const number = view.getUint32(8);
        if (number !== (next.get(sender) ?? 0))
          this.events.push(`node ${one.nodeId} got message ${number} of ${sender} out of turn`);
        next.set(sender, number + 1);
        one.delivered++;
        this.everywhere.add(this.scheduler.now - view.getFloat64(0));
        one.digest = (Math.imul(one.digest, 31) + sender) | 0;
        if (sender === one.nodeId) this.wide.add(this.scheduler.now - view.getFloat64(0));
      },
      nodesChanged: (left, joined) => this.events.push(`node ${one.nodeId} saw [${left}] leave and [${joined}] join`),
    });
  }

  /** A service that times one message at a time on its own ring. */
  private pingPlugin(sends: boolean): Plugin {
    const service = { id: 60, name: 'ping' };
    return definePlugin({
      name: 'ping',
      version: '1.0.0',
      sdk: 1,
      service,
      create: ({ ring, clock, nodeId }) => {
        let sentAt = 0;
        const timer = clock.timer(() => {
          sentAt = clock.now();
          ring.multicast(0, [new Uint8Array(8)]);
        });
        const delivered = (_message: unknown, sender: number): void => {
          if (sender !== nodeId) return;
          this.local.add(clock.now() - sentAt);
          timer.start(PING_MS);
        };
        return {
          ...service,
          priority: 1,
          version: 1,
          messages: [delivered],
          start: () => void (sends && timer.start(3000)),
        };
      },
    });
  }

  private loggerOf(nodeId: number): Logger {
    return {
      enabled: silentLogger.enabled,
      log: (severity, text) => {
        const line = `${(this.scheduler.now / 1000).toFixed(3)} s, node ${nodeId}: ${text}`;
        this.options.log?.(line);
        if (severity === 'error' || text.startsWith('The backbone has')) this.events.push(line);
      },
    };
  }
}

/** As the simulator's links name the nodes. */
export const addressOf = (nodeId: number): string => `10.0.0.${nodeId - 1}`;
const positionOf = (address: string): number => Number(address.split('.')[3]);

function memoryStore() {
  const values = new Map<string, Uint8Array>();
  return {
    load: (key: string) => values.get(key),
    save: (key: string, bytes: Uint8Array) => void values.set(key, bytes),
  };
}
