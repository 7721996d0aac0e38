/// <reference lib="esnext.disposable" preserve="true" />

import { EventEmitter } from 'node:events';
import type { Value } from '../protocol/values.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { FailedTimers } from './failed-timers.js';
import {
  Locks,
  type Election,
  type Lock,
  type LockOptions,
  type LockStatus,
  type Work,
  type WorkArguments,
} from './locks.js';
import { DurableMap } from './map.js';
import { Members } from './members.js';
import { WAIT_OPTIONS, checkName, checkOptions, type WaitOptions } from './options.js';
import { Subscriptions, Topic } from './topics.js';
import { Queue, listQueues, type QueueStats, type RetryOptions } from './queue.js';
import type { Defined } from '../protocol/definition.js';
import { Services, callByName, type ServiceClient } from './services.js';
import { Shutdown } from './shutdown.js';
import { Workers } from './workers.js';

export interface ClusterEvents {
  /** The client has its daemon again. */
  connected: [];
  /** The client has lost its daemon, and tries to reconnect. */
  disconnected: [reason: string];
  /** Calls can complete again. */
  available: [];
  /** The client has lost its daemon, or the node has lost quorum. Calls wait. */
  unavailable: [reason: string];
  /** The client was away for longer than its `sessionTimeoutMs`, so its session keys were deleted. It works on in a new session. */
  expired: [];
}

/** The methods of Node's EventEmitter, declared here so that these types do not depend on Node's. */
export interface ClusterEmitter {
  /** Calls `listener` at each such event. */
  on<E extends keyof ClusterEvents>(event: E, listener: (...values: ClusterEvents[E]) => void): this;
  /** Calls `listener` at the next such event only. */
  once<E extends keyof ClusterEvents>(event: E, listener: (...values: ClusterEvents[E]) => void): this;
  /** Removes a listener that `on` or `once` has added. */
  off<E extends keyof ClusterEvents>(event: E, listener: (...values: ClusterEvents[E]) => void): this;
  /** Calls the event's listeners, and returns whether there were any. */
  emit<E extends keyof ClusterEvents>(event: E, ...values: ClusterEvents[E]): boolean;
}

export interface CloseOptions {
  /** The longest wait for jobs, leaders and the holders of locks. They then pass on, although they may still run. Default: no limit. */
  readonly graceMs?: number | undefined;
}

/** For commands, which send operations that are no part of the public interface. */
export const LINKS = new WeakMap<Cluster, SessionClient>();

const Emitter: new () => ClusterEmitter = EventEmitter;

/** A program's client of the cluster; see `connect`. */
export class Cluster extends Emitter implements AsyncDisposable {
  /** The durable key-value store. */
  readonly map: DurableMap;
  readonly members: Members;
  readonly #link: SessionClient;
  readonly #subscriptions: Subscriptions;
  readonly #locks: Locks;
  readonly #workers: Workers;
  readonly #services: Services;
  readonly #shutdown: Shutdown;

  /** @internal */
  constructor(link: SessionClient) {
    super();
    this.#link = link;
    LINKS.set(this, link);
    this.map = new DurableMap(link);
    this.members = new Members(link);
    this.#subscriptions = new Subscriptions(link);
    this.#shutdown = new Shutdown(link);
    this.#locks = new Locks(link, this.#shutdown);
    this.#workers = new Workers(link, this.#shutdown);
    this.#services = new Services(link);
    // Deferred, so that a listener that throws cannot interrupt the client.
    for (const event of ['connected', 'available', 'expired'] as const) {
      link.on(event, () => queueMicrotask(() => this.emit(event)));
    }
    for (const event of ['disconnected', 'unavailable'] as const) {
      link.on(event, (reason) => queueMicrotask(() => this.emit(event, reason)));
    }
  }

  /** Whether the client has its daemon, and the node can serve. */
  get available(): boolean {
    return this.#link.isAvailable && !this.#link.isClosed;
  }

  /** The id of the node on which the program runs. */
  get nodeId(): number {
    return this.#link.localNodeId;
  }

  /** The client of a service from `defineService` that the nodes have loaded. `options` apply to each of its calls and watches. */
  service<Changes, Reads>(service: Defined<Changes, Reads>, options?: WaitOptions): ServiceClient<Changes, Reads> {
    return this.#services.clientOf(service, options) as ServiceClient<Changes, Reads>;
  }

  /**
   * Calls a change or a read of a defined service by their names, for a program that lacks the definition. The node runs the
   * validators. Nothing checks `T`. Calls that the program does not await in turn may take effect in any order.
   */
  async call<T = Value | undefined>(
    service: string,
    operation: string,
    args: readonly unknown[] = [],
    options: WaitOptions = {},
  ): Promise<T> {
    checkName('the name of a service', service);
    checkOptions('cluster.call', options, WAIT_OPTIONS);
    return (await callByName(this.#link.clientOf(service), service, operation, args, options)) as T;
  }

  /** The timers of the defined service of this name that have no attempt left. */
  failedTimers(service: string): FailedTimers {
    checkName('the name of a service', service);
    return new FailedTimers(this.#link.clientOf(service));
  }

  /** A topic needs no creation. `T` is the type of its messages, which nothing checks. */
  topic<T = Value>(name: string): Topic<T> {
    checkName('the name of a topic', name);
    return new Topic(name, this.#link, this.#subscriptions);
  }

  /**
   * Runs `work` whenever this program is the leader of `name`. If it loses the leadership, the signal aborts, and the program stands
   * again when `work` has returned. Resolves when `work` returns as the leader, which resigns, or when the client is closed.
   */
  lead<T>(name: string, work: Work<T>): Promise<T | undefined>;
  lead<T>(name: string, options: LockOptions | undefined, work: Work<T>): Promise<T | undefined>;
  lead<T>(name: string, ...args: WorkArguments<T>): Promise<T | undefined> {
    return this.#locks.lead(name, args);
  }

  /** Tells and watches who leads `name`, or holds that lock. */
  leader(name: string): Election {
    return this.#locks.election(name);
  }

  /** Runs `work` once while holding the lock, and resolves to its result. Rejects with LOCK_LOST if the lock was lost meanwhile. */
  withLock<T>(name: string, work: Work<T>): Promise<T>;
  withLock<T>(name: string, options: LockOptions | undefined, work: Work<T>): Promise<T>;
  withLock<T>(name: string, ...args: WorkArguments<T>): Promise<T> {
    return this.#locks.withLock(name, args);
  }

  /** Resolves when the lock is held. The caller must release it. */
  lock(name: string, options?: LockOptions): Promise<Lock> {
    return this.#locks.lock(name, options);
  }

  /** The locks and elections that have a holder, by name. */
  locks(options?: WaitOptions & { readonly prefix?: string | undefined }): Promise<LockStatus[]> {
    return this.#locks.list(options);
  }

  /** A work queue. It needs no creation. `defaults` apply to the jobs that are added through this object. */
  queue<T = Value>(name: string, defaults?: RetryOptions): Queue<T> {
    return new Queue(name, defaults, this.#link, this.#workers);
  }

  /** The queues that have jobs or workers, by name. */
  queues(options?: WaitOptions): Promise<QueueStats[]> {
    return listQueues(this.#link, options);
  }

  /**
   * Stops taking jobs, aborts the signals of leaders, and waits for the work in progress. Then it releases everything that the client
   * holds, ends its watches, and disconnects. It does not wait for work that awaits this call. A lock from `lock` stays held until
   * its release or the end of the process. Closing twice is harmless.
   */
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- the second signature fits a listener of any event
  close(options: CloseOptions | undefined): Promise<void>;
  close(): Promise<void>;
  async close(options?: CloseOptions): Promise<void> {
    // As a listener, this method gets the name of a signal, an event or an error.
    if (options?.constructor === Object) checkOptions('close', options, { graceMs: 'milliseconds' });
    await this.#shutdown.close(options?.graceMs ?? Infinity);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
