/// <reference lib="esnext.disposable" preserve="true" />

import { EventEmitter } from 'node:events';
import type { SessionClient } from '../session/session-client.js';
import { DurableMap } from './map.js';
import type { Value } from '../../protocol/coordination/values.js';
import { Members } from './members.js';
import { checkName } from './options.js';
import { Subscriptions, Topic } from './topics.js';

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
  on<E extends keyof ClusterEvents>(event: E, listener: (...values: ClusterEvents[E]) => void): this;
  once<E extends keyof ClusterEvents>(event: E, listener: (...values: ClusterEvents[E]) => void): this;
  off<E extends keyof ClusterEvents>(event: E, listener: (...values: ClusterEvents[E]) => void): this;
  emit<E extends keyof ClusterEvents>(event: E, ...values: ClusterEvents[E]): boolean;
}

const Emitter: new () => ClusterEmitter = EventEmitter;

/** A program's client of the cluster; see `connect`. */
export class Cluster extends Emitter implements AsyncDisposable {
  /** The durable key-value store. */
  readonly map: DurableMap;
  readonly members: Members;
  readonly #link: SessionClient;
  readonly #subscriptions: Subscriptions;

  /** @internal */
  constructor(link: SessionClient) {
    super();
    this.#link = link;
    this.map = new DurableMap(link);
    this.members = new Members(link);
    this.#subscriptions = new Subscriptions(link);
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
    return this.#link.isAvailable;
  }

  /** The id of the node on which the program runs. */
  get nodeId(): number {
    return this.#link.localNodeId;
  }

  /** A topic needs no creation. `T` is the type of its messages, which nothing checks. */
  topic<T = Value>(name: string): Topic<T> {
    checkName('the name of a topic', name);
    return new Topic(name, this.#link, this.#subscriptions);
  }

  /** Releases everything that the client holds, ends its watches, and disconnects. Closing twice is harmless. */
  close(): Promise<void> {
    return this.#link.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
