import type { Logger, Severity } from '../base/logger.js';
import { SEVERITIES } from '../base/logger.js';
import { ChoraleNode } from '../node/node.js';
import type { Capabilities } from '../host/capabilities.js';
import type { NodeOptions } from '../node/node-options.js';
import type { LoadRequest } from '../host/plugin-instance.js';
import { WriteBehindStore } from '../host/write-behind-store.js';
import type { NodeObserver, ProcessInfo } from './observer.js';
import { simulatedWorkers } from './workers.js';
import type { VirtualNetwork } from './network.js';
import type { Random } from './random.js';
import { SimDisk } from './sim-disk.js';
import { SimFrameMemory } from './sim-frame-memory.js';
import type { SimTransport } from './sim-transport.js';
import type { VirtualHosts } from './virtual-hosts.js';
import { VirtualClock } from './virtual-clock.js';
import { VirtualTransport } from './virtual-transport.js';

/** The properties of a simulated node that survive restarts. */
export interface SimNodeTraits {
  readonly options: NodeOptions;
  /** The rate of its clock relative to virtual time. */
  readonly clockRate: number;
  /** The size of a frame slot, and the number of slots. */
  readonly slotBytes: number;
  readonly slots: number;
}

/** The bindings that an incarnation gives its links. */
export interface LinkBindings {
  readonly frames: SimFrameMemory;
  readonly clock: VirtualClock;
  readonly log: Logger;
  readonly guard: (callback: () => void) => void;
}

/** The parts of the simulation that a node depends on. */
export interface SimNodeDependencies {
  readonly network: VirtualNetwork;
  /** Creates a transport over links. Missing: the network carries the frames as they are. */
  readonly openLinks?: (host: LinkBindings) => SimTransport;
  /** Missing: nodes learn of each other by frames alone. */
  readonly hosts?: VirtualHosts;
  readonly recorder: NodeObserver;
  readonly random: Random;
  readonly positionOf: ReadonlyMap<number, number>;
  /** The plugins of a new life. */
  readonly plugins: (life: ProcessInfo) => readonly LoadRequest[];
  /** The capabilities that the node provides to plugins. */
  readonly capabilities?: () => Capabilities;
  /** Called after code that may have settled a promise, whose continuations must run before time advances. */
  readonly ran: () => void;
  /** Receives the node's log. */
  readonly log?: (nodeId: number, severity: Severity, subsystem: string, text: string) => void;
}

/** Large frames are hardly used: one is for the token (single-ring.ts), one is spare. */
const LARGE_SLOTS = 2;
/** Links also need them to reassemble messages whose last fragment arrived first. */
const LARGE_SLOTS_OF_LINKS = 48;
/** The longest write latency of a slow disk. */
const SLOWEST_WRITE_MS = 400;
const LOUD = SEVERITIES.indexOf('error');

/** A node of a simulated cluster: a complete production node on simulated bindings, across its crashes and restarts. */
export class SimNode {
  readonly nodeId: number;
  readonly disk: SimDisk;
  /** The current incarnation; undefined while the node is down. */
  node: ChoraleNode | undefined;
  life: ProcessInfo | undefined;
  private clock: VirtualClock | undefined;
  private pauses = 0;
  private threadClock: VirtualClock | undefined;
  private transport: SimTransport | undefined;
  private frames: SimFrameMemory | undefined;
  private readonly used: SimFrameMemory[] = [];
  /** Seen at the end of each life. */
  readonly counters: Record<string, number> = {};

  constructor(
    readonly position: number,
    private readonly traits: SimNodeTraits,
    private readonly dependencies: SimNodeDependencies,
  ) {
    this.nodeId = traits.options.nodeId;
    const { network, random } = dependencies;
    const speed = random.split(`disk ${this.nodeId}`);
    this.disk = new SimDisk(
      (write) => {
        network.scheduler.call(network.scheduler.now + speed.logUniform(0.2, SLOWEST_WRITE_MS), () => {
          if (this.node === undefined) return;
          this.guard(write);
          dependencies.ran();
        });
      },
      random.split(`volume ${this.nodeId}`),
    );
  }

  get running(): boolean {
    return this.node !== undefined;
  }

  /** The clock of the current incarnation. Throws if the node is down. */
  get clockNow(): VirtualClock {
    if (this.clock === undefined) throw new Error(`node ${this.nodeId} is down`);
    return this.clock;
  }

  get paused(): boolean {
    return this.clock?.paused ?? false;
  }

  /** Starts a new incarnation. Does nothing if the node runs. */
  start(): void {
    if (this.node !== undefined) return;
    const { network, recorder, random, positionOf, plugins, capabilities, ran, openLinks } = this.dependencies;
    const { options, clockRate, slotBytes, slots } = this.traits;
    const life = recorder.begin(this.nodeId);
    const guard = (callback: () => void): void => {
      this.guard(callback);
      ran();
    };
    const clock = new VirtualClock(network.scheduler, clockRate, guard);
    const threadClock = new VirtualClock(network.scheduler, clockRate, (callback) => this.guard(callback));
    const host =
      options.parameters?.hostTimeoutMs === undefined
        ? undefined
        : this.dependencies.hosts?.begin(this.position, life.index, clock, threadClock);
    const frames = SimFrameMemory.take(slotBytes, slots, openLinks ? LARGE_SLOTS_OF_LINKS : LARGE_SLOTS);
    const transport =
      openLinks?.({ frames, clock, log: this.loggerOf('KNET'), guard: (callback) => this.guard(callback) }) ??
      new VirtualTransport(frames, network, this.position, positionOf, (callback) => this.guard(callback));
    this.life = life;
    this.clock = clock;
    this.threadClock = threadClock;
    this.transport = transport;
    this.frames = frames;
    this.used.push(frames);
    this.guard(() => {
      this.node = new ChoraleNode({
        transport,
        clock,
        entropy: random.split(`life ${life.life}`),
        store: new WriteBehindStore(this.disk, clock, this.loggerOf('MAIN')),
        loggerOf: (subsystem) => this.loggerOf(subsystem),
        options,
        plugins: plugins(life),
        capabilities: {
          workers: (user) => simulatedWorkers(clock, user),
          disk: (user) => this.disk.volume.diskOf(user, clock),
          recordDisk: (user) => this.disk.records.diskOf(user, clock),
          ...capabilities?.(),
        },
        ...host,
      });
      this.node.start();
    });
  }

  /** Kills the process. */
  crash(): void {
    if (this.node === undefined) return;
    this.transport!.kill();
    this.node.crash();
    this.finish('crash');
  }

  /** The node leaves gracefully. */
  async leave(): Promise<void> {
    const { node } = this;
    if (node === undefined) return;
    await node.leave();
    if (this.node === node) this.finish('leave');
  }

  /** Pauses the event loop, and with `host` the lease thread too. Time continues. */
  pause(host = false): void {
    if (this.node === undefined) return;
    if (host) this.threadClock!.pause();
    this.pauses++;
    this.clock!.pause();
    this.transport!.pause();
  }

  /** Resumes the node, with either its pending frames or its overdue timers first. */
  resume(framesFirst: boolean): void {
    if (this.node === undefined || !this.paused) return;
    this.threadClock!.resume();
    if (framesFirst) {
      this.transport!.resume();
      const { clock, pauses } = this;
      const { scheduler } = this.dependencies.network;
      scheduler.call(scheduler.now, () => pauses === this.pauses && clock!.resume());
    } else {
      this.clock!.resume();
      this.transport?.resume();
    }
  }

  jumpClock(milliseconds: number): void {
    this.clock?.jump(milliseconds);
    this.threadClock?.jump(milliseconds);
  }

  /** The node's interface goes down or comes up: the node learns of it after `delayMs`. */
  interfaceChanges(delayMs: number): void {
    this.transport?.checkInterface(delayMs);
  }

  /** The run is over: memory goes to later nodes. */
  dispose(): void {
    this.checkMemory();
    this.clock?.close();
    this.node = undefined;
    for (const frames of this.used.splice(0)) frames.recycle();
  }

  private finish(how: 'crash' | 'leave'): void {
    const { recorder } = this.dependencies;
    this.checkMemory();
    this.disk.forgetHeld();
    recorder.end?.(this.life!.index, how);
    this.threadClock!.close();
    this.dependencies.hosts?.ended(this.position);
    this.clock!.close();
    this.node = undefined;
    this.clock = undefined;
    this.transport = undefined;
    this.frames = undefined;
  }

  private checkMemory(): void {
    const { wrongReleases = 0, wrongWrites = 0 } = this.frames ?? {};
    const problem = (text: string): void => this.dependencies.recorder.problem('a frame has one owner', text);
    if (wrongReleases > 0) problem(`node ${this.nodeId} released ${wrongReleases} frames that were not in use`);
    if (wrongWrites > 0) problem(`node ${this.nodeId} changed ${wrongWrites} frames while they were being sent`);
  }

  private guard(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.dependencies.recorder.problem('no exception', `node ${this.nodeId}: ${text}`);
      this.crash();
    }
  }

  private loggerOf(subsystem: string): Logger {
    const { log, recorder } = this.dependencies;
    return {
      enabled: (severity) => log !== undefined || SEVERITIES.indexOf(severity) <= LOUD,
      log: (severity, text) => {
        log?.(this.nodeId, severity, subsystem, text);
        if (text.startsWith('bug in plugin')) recorder.problem('no exception', `node ${this.nodeId}: ${text}`);
      },
    };
  }
}
