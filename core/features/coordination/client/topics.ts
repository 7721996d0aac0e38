import { Fifo } from '../../../base/fifo.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { MAX_UNREAD_BYTES, TopicNotices, Topics } from '../protocol/topics.js';
import type { TopicMessage } from '../protocol/topics.proto.js';
import { decodeValue, encodeValue, type Value } from '../protocol/values.js';
import { closedError } from '../../../client/session/errors.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { WAIT_OPTIONS, checkOptions, type WaitOptions } from './options.js';
import { WatchOrder } from './watch-order.js';

export interface Message<T = Value> {
  readonly data: T;
  /** The node on which the publisher runs. */
  readonly nodeId: number;
}

/** Publish and subscribe. All subscribers get the messages in the same order. Nothing is stored, and no quorum is needed. */
export class Topic<T = Value> {
  readonly #link: SessionClient;
  readonly #subscriptions: Subscriptions;

  /** @internal */
  constructor(
    readonly name: string,
    link: SessionClient,
    subscriptions: Subscriptions,
  ) {
    this.#link = link;
    this.#subscriptions = subscriptions;
  }

  /** Resolves when the message has its place in the order. It is never sent twice: a lost daemon means OUTCOME_UNKNOWN. */
  async publish(data: T, options?: WaitOptions): Promise<void> {
    checkOptions('publish', options, WAIT_OPTIONS);
    const message = { topic: this.name, value: encodeValue(data, 'the message'), nodeId: this.#link.localNodeId };
    await this.#link.call(Topics.publish, message, options);
  }

  /**
   * Receives the messages from now on, also the client's own, until the signal aborts or the client is closed. It resumes after a
   * reconnect, without those published meanwhile.
   */
  subscribe(options?: Pick<WaitOptions, 'signal'>): Subscription<T> {
    checkOptions('subscribe', options, { signal: 'signal' });
    return this.#subscriptions.add(this.name, options?.signal) as Subscription<T>;
  }
}

export interface Subscription<T = Value> extends AsyncIterableIterator<Message<T>>, AsyncDisposable {
  /** Resolves when the node has the subscription, so that it gets what any program publishes from then on. */
  readonly ready: Promise<void>;
}

/** @internal The subscriptions of one client. The node sends each message once, however many of them want it. */
export class Subscriptions {
  private readonly topics = new Map<string, Set<Inbox>>();

  constructor(private readonly link: SessionClient) {
    WatchOrder.of(link).overflow = () => {
      for (const [topic, inboxes] of this.topics) for (const inbox of inboxes) inbox.end(overflow(topic));
    };
    link.onNotice(TopicNotices.message, (message) => {
      // The value is copied only if its view would retain much more of the event.
      const { value } = message;
      const kept =
        value.buffer.byteLength - value.length < MESSAGE_BYTES ? message : { ...message, value: value.slice() };
      for (const inbox of this.topics.get(message.topic) ?? []) inbox.push(kept);
    });
    link.onNotice(TopicNotices.overflow, ({ topic }) => {
      for (const inbox of this.topics.get(topic) ?? []) inbox.end(overflow(topic));
    });
    link.on('connected', () => {
      for (const [topic, inboxes] of this.topics) void this.register(topic, [...inboxes]);
    });
    link.on('closed', () => {
      for (const inboxes of this.topics.values()) for (const inbox of inboxes) inbox.abort();
    });
  }

  add(topic: string, signal: AbortSignal | undefined): Subscription<unknown> {
    if (this.link.isClosed) throw closedError();
    const inboxes = this.topics.get(topic) ?? new Set();
    const release = this.link.keepAlive();
    const aborted = (): void => inbox.abort();
    const inbox = new Inbox(() => {
      release();
      signal?.removeEventListener('abort', aborted);
      inboxes.delete(inbox);
      if (inboxes.size > 0) return;
      this.topics.delete(topic);
      // It fails only with the connection, which ends the subscription too.
      this.link.call(Topics.unsubscribe, { topic }, ONCE).catch(() => undefined);
    });
    this.topics.set(topic, inboxes.add(inbox));
    void this.register(topic, [inbox]);
    if (signal?.aborted) aborted();
    else signal?.addEventListener('abort', aborted);
    return inbox;
  }

  private async register(topic: string, inboxes: readonly Inbox[]): Promise<void> {
    try {
      await this.link.call(Topics.subscribe, { topic }, ONCE);
      WatchOrder.of(this.link).hasSubscribed = true;
      for (const inbox of inboxes) inbox.registered();
    } catch (thrown) {
      // The next connection registers the topic again.
      if ((thrown as ClusterError).code !== 'DETACHED') for (const inbox of inboxes) inbox.end(thrown);
    }
  }
}

const ONCE = { timeoutMs: Infinity, perConnection: true, background: true, isUrgent: true };
/** The memory of an unread message besides its value. */
const MESSAGE_BYTES = 128;

function overflow(topic: string): ClusterError {
  const limit = `${MAX_UNREAD_BYTES >> 20} MiB of unread messages`;
  const text = `the subscription to ${JSON.stringify(topic)} has reached the limit of ${limit}: read faster, or use a queue`;
  return new ClusterError('OVERFLOW', text);
}

/** The unread messages of one subscription. */
class Inbox implements Subscription<unknown> {
  readonly ready: Promise<void>;
  registered!: () => void;
  private notRegistered!: (reason: unknown) => void;
  private readonly unread = new Fifo<TopicMessage>();
  private bytes = 0;
  private isEnded = false;
  private failure: unknown;
  private readonly readers: (() => void)[] = [];

  constructor(private readonly ended: () => void) {
    this.ready = new Promise((resolve, reject) => {
      this.registered = resolve;
      this.notRegistered = reject;
    });
    // Most programs never look at it, and get the error from the loop.
    this.ready.catch(() => undefined);
  }

  push(message: TopicMessage): void {
    if (this.bytes >= MAX_UNREAD_BYTES) return this.end(overflow(message.topic));
    this.bytes += message.value.length + MESSAGE_BYTES;
    this.unread.push(message);
    this.readers.shift()?.();
  }

  /** The reader gets the unread messages, and then the end or the failure. */
  end(failure?: unknown): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.failure = failure;
    this.notRegistered(failure ?? new ClusterError('CLOSED', 'the subscription has ended'));
    this.ended();
    for (const wake of this.readers.splice(0)) wake();
  }

  abort(): void {
    this.unread.clear();
    this.end();
    this.failure = undefined;
  }

  async next(): Promise<IteratorResult<Message<unknown>>> {
    for (;;) {
      const message = this.unread.shift();
      if (message !== undefined) {
        this.bytes -= message.value.length + MESSAGE_BYTES;
        return { done: false, value: { data: decodeValue(message.value), nodeId: message.nodeId } };
      }
      if (this.isEnded) break;
      await new Promise<void>((resolve) => this.readers.push(resolve));
    }
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw failure;
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<Message<unknown>>> {
    this.abort();
    return { done: true, value: undefined };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
