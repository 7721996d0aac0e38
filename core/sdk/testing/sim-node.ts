import { SEVERITIES, type Logger, type Severity } from '../../base/logger.js';
import { runTask } from '../../base/workers.js';
import { PLUGIN_BUG } from '../../host/contract/errors.js';
import { ChoraleNode, type NodeBindings } from '../../daemon/node/node.js';
import {
  DISK,
  SNAPSHOT_DISK,
  replicaObserverToken,
  provide,
  type Capabilities,
} from '../../host/contract/capabilities.js';
import type { NodeOptions } from '../../daemon/node/node-options.js';
import type { LoadRequest } from '../../host/loading/plugin-instance.js';
import { nameUncaughtErrors } from '../../host/loading/stray-errors.js';
import { WriteBehindStore } from '../../host/write-behind-store.js';
import type { Transport } from '../../totem/net/transport.js';
import { tokens } from '../../host/contract/tokens.js';
import type { ReplicaObserver } from '../../replication/observer.js';
import type { CopyChecks } from './copies/checks.js';
import type { NodeObserver, ProcessInfo } from './observer.js';
import type { Random } from './random.js';
import type { Scheduler } from './scheduler.js';
import { SimDisk } from './sim-disk.js';
import { SNAPSHOT_SUFFIX } from './sim-volume.js';
import { SimFrameMemory } from './sim-frame-memory.js';
import type { VirtualHosts } from './virtual-hosts.js';
import { VirtualClock } from './virtual-clock.js';

/** The transport of a simulated node, with controls for its process. */
export interface SimTransport extends Transport {
  /** The process dies: what was not flushed is not sent. */
  kill(): void;
  /** The process does not run: what arrives waits. */
  pause(): void;
  resume(): void;
  /** Checks the interface after `delayMs`. */
  checkInterface(delayMs: number): void;
}

/** The bindings that an incarnation gives its transport. */
export interface LinkBindings {
  readonly frames: SimFrameMemory;
  readonly clock: VirtualClock;
  readonly log: Logger;
  readonly guard: (callback: () => void) => void;
}

/** The properties of a simulated node, and the parts of the simulation that it depends on. */
export interface SimNodeDependencies {
  readonly options: NodeOptions;
  /** The rate of its clock relative to virtual time. Default: 1. */
  readonly clockRate?: number;
  readonly memory: Parameters<typeof SimFrameMemory.take>;
  readonly scheduler: Scheduler;
  readonly openTransport: (host: LinkBindings) => SimTransport;
  /** Missing: nodes learn of each other by frames alone. */
  readonly hosts?: VirtualHosts;
  readonly recorder: NodeObserver;
  /** Shared by the nodes of a ring. Undefined turns the checks off. */
  readonly copyChecks: CopyChecks | undefined;
  readonly random: Random;
  /** The plugins of a new life. */
  readonly plugins: (life: ProcessInfo) => readonly LoadRequest[];
  /** The capabilities that the node provides to plugins. */
  readonly capabilities?: () => Capabilities;
  /** Called after code that may have settled a promise, whose continuations must run before time advances. */
  readonly ran: () => void;
  /** Receives the node's log. */
  readonly log?: (nodeId: number, severity: Severity, subsystem: string, text: string) => void;
}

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
  clock: VirtualClock | undefined;
  threadClock: VirtualClock | undefined;
  transport: SimTransport | undefined;
  /** @internal */
  leases: NodeBindings['leases'];
  /** Called when an incarnation has ended. */
  onEnd: (() => void) | undefined;
  private pauses = 0;
  private readonly used: SimFrameMemory[] = [];

  constructor(
    readonly position: number,
    readonly dependencies: SimNodeDependencies,
  ) {
    const { options, scheduler, random } = dependencies;
    this.nodeId = options.nodeId;
    const speed = random.split(`disk ${this.nodeId}`);
    const later = (write: () => void): void =>
      scheduler.call(scheduler.now + speed.logUniform(0.2, SLOWEST_WRITE_MS), () => this.running && this.run(write));
    this.disk = new SimDisk(later, random.split(`volume ${this.nodeId}`));
  }

  get running(): boolean {
    return this.node !== undefined;
  }

  get paused(): boolean {
    return this.clock?.paused ?? false;
  }

  /** Starts a new incarnation. Does nothing if the node runs. */
  start(): void {
    if (this.node !== undefined) return;
    const { options, plugins, capabilities } = this.dependencies;
    const bindings = this.beginProcess(options.parameters?.hostTimeoutMs !== undefined);
    this.guard(() => {
      this.node = new ChoraleNode({
        ...bindings,
        options,
        plugins: plugins(this.life!),
        capabilities: { ...bindings.capabilities, ...capabilities?.() },
      });
      this.node.start();
    });
  }

  /** Begins an incarnation, and returns its bindings. The caller builds `node` from them, or calls `finish`. */
  beginProcess(hasFailureDetectors: boolean): Omit<NodeBindings, 'options' | 'plugins'> {
    const { scheduler, clockRate = 1, memory, recorder, random, copyChecks } = this.dependencies;
    const { guard } = this;
    nameUncaughtErrors();
    const life = (this.life = recorder.begin(this.nodeId));
    const clock = (this.clock = new VirtualClock(scheduler, clockRate, this.run));
    this.threadClock = new VirtualClock(scheduler, clockRate, guard);
    const hosts = hasFailureDetectors ? this.dependencies.hosts : undefined;
    const host = hosts?.begin(this.position, life.index, clock, this.threadClock);
    this.leases = host?.leases;
    const frames = SimFrameMemory.take(...memory);
    frames.misused = (text) => recorder.problem('a frame has one owner', `node ${this.nodeId} ${text}`);
    const transport = this.dependencies.openTransport({ frames, clock, log: this.loggerOf('KNET'), guard });
    this.transport = transport;
    this.used.push(frames);
    return {
      transport,
      clock,
      entropy: random.split(`life ${life.life}`),
      store: new WriteBehindStore(this.disk, clock, this.loggerOf('MAIN')),
      loggerOf: (subsystem) => this.loggerOf(subsystem),
      capabilities: {
        ...provide(tokens.Workers, (user) => ({
          // Each task takes a millisecond of virtual time.
          run: (task, input, done) => clock.timer(() => user.run('a task', () => done(runTask(task, input)))).start(1),
        })),
        ...provide(DISK, (user) => this.disk.volume.diskOf(user, clock)),
        ...provide(SNAPSHOT_DISK, (user) =>
          this.disk.volume.diskOf({ ...user, service: user.service + SNAPSHOT_SUFFIX }, clock),
        ),
        ...provide(tokens.RecordDisk, (user) => this.disk.records.diskOf(user, clock)),
        ...provide(replicaObserverToken<ReplicaObserver | undefined>(), (user) =>
          copyChecks?.observerOf(
            this.nodeId,
            this.position,
            user,
            () => this.node?.host.service(user.service)?.plugin.version ?? '',
          ),
        ),
      },
      ...host,
    };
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
      const { scheduler } = this.dependencies;
      scheduler.call(scheduler.now, () => pauses === this.pauses && clock!.resume());
    } else {
      this.clock!.resume();
      this.transport?.resume();
    }
  }

  /** The run is over: memory goes to later nodes. */
  dispose(): void {
    this.clock?.close();
    this.node = undefined;
    for (const frames of this.used.splice(0)) frames.recycle();
  }

  /** The incarnation's process has ended. */
  finish(how: 'crash' | 'leave'): void {
    this.disk.forgetHeld();
    this.dependencies.recorder.end?.(this.life!.index, how);
    this.threadClock!.close();
    this.dependencies.hosts?.ended(this.position);
    this.clock!.close();
    this.node = undefined;
    this.clock = undefined;
    this.transport = undefined;
    this.onEnd?.();
  }

  private readonly run = (callback: () => void): void => {
    this.guard(callback);
    this.dependencies.ran();
  };

  private readonly guard = (callback: () => void): void => {
    try {
      callback();
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.dependencies.recorder.problem('no exception', `node ${this.nodeId}: ${text}`);
      this.crash();
    }
  };

  private loggerOf(subsystem: string): Logger {
    const { log, recorder } = this.dependencies;
    return {
      enabled: (severity) => log !== undefined || SEVERITIES.indexOf(severity) <= LOUD,
      log: (severity, text) => {
        log?.(this.nodeId, severity, subsystem, text);
        if (text.startsWith(PLUGIN_BUG)) recorder.problem('no exception', `node ${this.nodeId}: ${text}`);
      },
    };
  }
}
