import { provide, type Capabilities, type CapabilityUser } from '../../../core/host/contract/capabilities.js';
import type { Plugin } from '../../../core/host/contract/plugin.js';
import type { ChoraleNode } from '../../../core/daemon/node/node.js';
import { backboneParameters } from '../../../core/features/rings/backbone/timeouts.js';
import type { WideStatus } from '../../../core/features/rings/protocol/wide.js';
import { cpgPlugin } from '../../../core/services/cpg/index.js';
import { backbonePlugin, type BackboneEngine } from '../../../core/features/rings/wide/backbone-engine.js';
import { widePlugin, type WideEngine, type WideOptions } from '../../../core/features/rings/wide/index.js';
import { RING_LINKS, type BackboneEvent, type Heard, type RingLinks } from '../../../core/features/rings/wide/links.js';
import { WIDE_LIST, type ListHost } from '../../../core/features/rings/wide/list.js';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../../core/totem/srp/parameters.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { Recorder } from './recorder.js';
import { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import type { SimNode } from '../../../core/sdk/testing/sim-node.js';
import { SimSegment } from './sim-segment.js';
import { turn } from '../../../core/sdk/testing/turn.js';

export interface SimulatedRingsOptions {
  /** The node ids of each ring, by its name. */
  readonly rings: Readonly<Record<string, readonly number[]>>;
  /** As `rings.wide`. */
  readonly wide: readonly string[];
  /** The nodes that are on the backbone's network. Default: all. */
  readonly candidates?: readonly number[];
  /** A node's plugins. Default: CPG, and `widePlugin(options)`. */
  readonly plugins?: (nodeId: number, options: WideOptions) => readonly Plugin[];
  readonly capabilities?: (nodeId: number) => Capabilities;
  /** The test awaits promises, which must then run after every step. */
  readonly hasPromises?: boolean;
  readonly seed?: number;
  readonly parameters?: RingParameters;
  /** Default: `parameters`, and 0.2 ms as on the rings. */
  readonly backboneParameters?: RingParameters;
  readonly backboneLatencyMs?: number;
  /** The frames that a node can hold; 2048 if not given. */
  readonly slots?: number;
}

const LATENCY_MS = 0.2;
/** Discovery is not simulated: at this interval each node is told which rings it can reach. */
const DISCOVERY_MS = 250;
/** As the daemon waits for the wide service. */
const MAX_STOP_MS = 10_000;
const POLL_MS = 20;
const LOG_LINES = 60;

/** The `RingLinks` of one run of a node. */
interface Links {
  readonly user: CapabilityUser;
  heard?: (heard: Heard) => void;
  backbone?: (event: BackboneEvent) => void;
  isWanted: boolean;
  /** The engine of the backbone node, until that is told to stop. */
  engine?: BackboneEngine | undefined;
}

/** Several rings and their backbone, each on its own virtual network, in one virtual time. */
export class SimulatedRings {
  readonly scheduler = new Scheduler();
  readonly rings = new Map<string, SimSegment>();
  readonly backbone: SimSegment;
  /** The latest lines of all logs. */
  readonly lines: string[] = [];
  onBackboneEvent: ((gateway: number, event: BackboneEvent) => void) | undefined;
  private readonly recorder = new Recorder(this.scheduler, false);
  private readonly ringNames = new Map<number, string>();
  private readonly links = new Map<number, Links>();
  /** By node: its `rings.wide`, and the listener for a reload. */
  private readonly lists = new Map<number, readonly string[]>();
  private readonly reloads = new Map<number, () => void>();
  private hasPending = false;

  constructor(options: SimulatedRingsOptions) {
    const { scheduler, recorder } = this;
    const { parameters = DEFAULT_RING_PARAMETERS, wide, slots = 2048 } = options;
    const random = new Random(options.seed ?? 1, 'rings');
    const ran = (): void => void (this.hasPending ||= options.hasPromises === true);
    const logOf = (ring: string) => (nodeId: number, severity: string, subsystem: string, text: string) => {
      if (severity === 'debug' || severity === 'trace') return;
      if (this.lines.push(`${this.now.toFixed(1)} ${ring} ${nodeId} ${subsystem} ${text}`) > LOG_LINES)
        this.lines.shift();
    };
    for (const [ring, nodeIds] of Object.entries(options.rings)) {
      for (const nodeId of nodeIds) this.ringNames.set(nodeId, ring);
      for (const nodeId of nodeIds) this.lists.set(nodeId, wide);
      const pluginsOf = options.plugins ?? ((_, own) => [cpgPlugin(), widePlugin(own)]);
      const dependenciesOf = (nodeId: number) => ({
        plugins: () => pluginsOf(nodeId, { ring }).map((plugin) => ({ plugin })),
        capabilities: () => ({
          ...provide(RING_LINKS, (user: CapabilityUser) => this.linksOf(nodeId, user)),
          ...provide(WIDE_LIST, (user: CapabilityUser) => this.listOf(nodeId, user)),
          ...options.capabilities?.(nodeId),
        }),
        ran,
        log: logOf(ring),
      });
      const shared = { scheduler, recorder, parameters, slots, latencyMs: LATENCY_MS };
      this.rings.set(ring, new SimSegment({ ...shared, random: random.split(ring), nodeIds, dependenciesOf }));
    }
    this.backbone = new SimSegment({
      scheduler,
      recorder,
      slots,
      random: random.split('backbone'),
      nodeIds: options.candidates ?? this.nodeIds,
      parameters: {
        ...(options.backboneParameters ?? parameters),
        sequencer: backboneParameters(0, 0).sequencer === true,
      },
      latencyMs: options.backboneLatencyMs ?? LATENCY_MS,
      dependenciesOf: (nodeId) => ({
        plugins: () => [{ plugin: this.backbonePluginOf(nodeId) }],
        ran,
        log: logOf('backbone'),
      }),
    });
    this.discover();
  }

  get now(): number {
    return this.scheduler.now;
  }

  get nodeIds(): number[] {
    return [...this.ringNames.keys()];
  }

  ringOf(nodeId: number): SimSegment {
    return this.rings.get(this.ringNames.get(nodeId)!)!;
  }

  isUp(nodeId: number): boolean {
    return this.simulated(nodeId).running;
  }

  /** Throws if the node is down. */
  node(nodeId: number): ChoraleNode {
    const { node } = this.simulated(nodeId);
    if (node === undefined) throw new Error(`node ${nodeId} is down; start it first`);
    return node;
  }

  status(nodeId: number): WideStatus {
    return (this.node(nodeId).host.service('wide')!.engine as WideEngine).status;
  }

  /** Starts these nodes, or all. */
  start(...nodeIds: number[]): void {
    for (const nodeId of nodeIds.length > 0 ? nodeIds : this.nodeIds) this.simulated(nodeId).start();
  }

  /** Changes `rings.wide` on a node, with a reload if it runs. */
  configure(nodeId: number, wide: readonly string[]): void {
    this.lists.set(nodeId, wide);
    if (this.isUp(nodeId)) this.reloads.get(nodeId)?.();
  }

  /** Kills a daemon, with both its nodes. */
  crash(nodeId: number): void {
    this.backbone.nodes.get(nodeId)?.crash();
    this.links.delete(nodeId);
    this.simulated(nodeId).crash();
  }

  /** Stops a daemon gracefully. */
  async leave(nodeId: number): Promise<void> {
    let isPrepared = false;
    void this.node(nodeId)
      .host.prepareStop()
      .then(() => (isPrepared = true));
    for (let waited = 0; !isPrepared && waited < MAX_STOP_MS; waited += POLL_MS) await this.run(POLL_MS);
    void this.simulated(nodeId).leave();
    await this.until(
      () => !this.isUp(nodeId) && this.backbone.nodes.get(nodeId)?.running !== true,
      `node ${nodeId} leaves`,
    );
  }

  /** Stops a daemon as SIGSTOP does, or lets it continue. */
  pause(nodeId: number, isPaused = true): void {
    for (const node of [this.simulated(nodeId), this.backbone.nodes.get(nodeId)]) {
      if (isPaused) node?.pause(true);
      else node?.resume(true);
    }
  }

  /** Lets time pass. Rejects if something was thrown in a node or a plugin. */
  async run(milliseconds: number): Promise<void> {
    const { scheduler, recorder } = this;
    const end = scheduler.now + milliseconds;
    while (scheduler.next <= end && recorder.problems.length === 0) {
      scheduler.step();
      if (!this.hasPending) continue;
      this.hasPending = false;
      await turn();
    }
    if (recorder.problems.length > 0) throw this.failure(recorder.problems[0]!.text);
    scheduler.now = end;
    await turn();
  }

  async until(done: () => boolean, what: string, limitMs = 60_000): Promise<void> {
    for (let waited = 0; !done(); waited += POLL_MS) {
      if (waited >= limitMs) throw this.failure(`not within ${limitMs} ms: ${what}`);
      await this.run(POLL_MS);
    }
  }

  /** Waits until each of these nodes, by default all that run, is in one wide order with exactly them. */
  connected(nodeIds = this.nodeIds.filter((nodeId) => this.isUp(nodeId))): Promise<void> {
    const reaches = (nodeId: number): boolean => {
      const { state, rings } = this.status(nodeId);
      const reached = rings.flatMap(({ nodes }) => nodes);
      return (
        state !== 'waiting' && reached.length === nodeIds.length && reached.every((other) => nodeIds.includes(other))
      );
    };
    return this.until(
      () => nodeIds.every((id) => this.node(id).state === 'operational' && reaches(id)),
      `a wide order of ${nodeIds}`,
    );
  }

  close(): void {
    for (const { nodes } of [...this.rings.values(), this.backbone]) for (const node of nodes.values()) node.dispose();
  }

  private simulated(nodeId: number): SimNode {
    return this.ringOf(nodeId).nodes.get(nodeId)!;
  }

  private listOf(nodeId: number, user: CapabilityUser): ListHost {
    return {
      configured: () => this.lists.get(nodeId)!,
      follow: (listener) => this.reloads.set(nodeId, () => user.run('a reload', listener)),
      announce: () => undefined,
      reform: () => this.node(nodeId).reform(),
    };
  }

  private linksOf(nodeId: number, user: CapabilityUser): RingLinks {
    const links: Links = { user, isWanted: false };
    this.links.set(nodeId, links);
    const node = this.backbone.nodes.get(nodeId);
    return {
      listen: (heard, backbone) => Object.assign(links, { heard, backbone }),
      startBackbone: () => (links.isWanted = true),
      stopBackbone: () => {
        links.isWanted = false;
        links.engine = undefined;
        this.scheduler.call(this.now, () => {
          void node!.leave();
          this.hasPending = true;
        });
      },
      send: (parts, isSafe) => links.engine!.send(parts, isSafe),
    };
  }

  private backbonePluginOf(nodeId: number): Plugin {
    const links = this.links.get(nodeId)!;
    let own: BackboneEngine | undefined;
    return backbonePlugin(
      (event) => {
        if (links.engine !== own) return;
        this.onBackboneEvent?.(nodeId, event);
        links.user.run('a backbone event', () => links.backbone!(event));
      },
      (engine) => (links.engine = own = engine),
    );
  }

  private discover(): void {
    const { backbone } = this;
    const up = [...backbone.nodes.keys()].filter((nodeId) => this.isUp(nodeId) && !this.simulated(nodeId).paused);
    for (const nodeId of up) {
      const links = this.links.get(nodeId);
      if (links === undefined) continue;
      const rings = new Set(
        up.filter((other) => backbone.passes(other, nodeId)).map((other) => this.ringNames.get(other)),
      );
      links.user.run('discovery', () => links.heard?.({ rings: rings.size - 1, roundTripMs: 0 }));
      if (links.isWanted) backbone.nodes.get(nodeId)!.start();
    }
    this.scheduler.call(this.now + DISCOVERY_MS, () => this.discover());
  }

  private failure(text: string): Error {
    return new Error(`${text}\n${this.lines.join('\n')}`);
  }
}
