import type { Steps } from '../../../base/turns.js';
import { MAX_TOPICS, MAX_UNREAD_BYTES, TopicNotices, Topics } from '../protocol/topics.js';
import type { TopicMessage } from '../protocol/topics.proto.js';
import type { Connection, LocalPart, PartHost } from '../../../replication/sessions/part.js';
import type { WideTopics } from '../../rings/wide/topics.js';
import { limitExceeded } from '../protocol/values.js';
import { ProgressReports } from './progress-reports.js';
import { WidePublisher } from './wide-publisher.js';

/** Passes published messages, in the ring's order, to the subscribers on this node. Nothing is stored or replicated. */
export class TopicsPart implements LocalPart {
  private readonly subscribers = new Map<string, Set<Connection>>();
  private readonly topics = new Map<Connection, Set<string>>();
  private readonly progress: ProgressReports;
  private wide: WidePublisher | undefined;

  /** @param answerPolls see `ProgressReports` */
  constructor(
    private readonly host: PartHost<unknown>,
    answerPolls: (connection: Connection) => void = () => undefined,
  ) {
    this.progress = new ProgressReports(host, answerPolls);
    // A publication goes to the ring at once, and must not pass its client's subscription.
    const serve: typeof host.serveQuery = (query, handle) =>
      host.serveUrgentQuery!(query, handle, { usesState: false });
    serve(Topics.subscribe, ({ topic }, { connection }) => {
      const topics = this.topics.get(connection) ?? new Set();
      if (topics.size >= MAX_TOPICS && !topics.has(topic)) {
        throw limitExceeded(`a client may subscribe to ${MAX_TOPICS} topics: end a subscription`);
      }
      this.topics.set(connection, topics.add(topic));
      this.subscribers.set(topic, (this.subscribers.get(topic) ?? new Set<Connection>()).add(connection));
      return {};
    });
    serve(Topics.unsubscribe, ({ topic }, { connection }) => {
      this.unsubscribe(topic, connection);
      return {};
    });
    host.serveBroadcast(Topics.publish, (message) => {
      if ((this.subscribers.get(message.topic)?.size ?? 0) > 1) host.inSteps!(this.deliverInSteps(message));
      else this.deliver(message);
    });
  }

  /** Sends the topics that `rings.wide` names through the service for wide groups, or stops doing so. */
  serveWide(topics: WideTopics | undefined): void {
    const { host } = this;
    this.wide?.close();
    const wide = (this.wide = topics && new WidePublisher(topics, host.context, (message) => this.deliver(message)));
    host.divertBroadcast(Topics.publish, wide && ((message, open) => wide.take(message, open)));
  }

  stop(): void {
    this.serveWide(undefined);
  }

  connectionClosed(connection: Connection): void {
    for (const topic of this.topics.get(connection) ?? []) this.unsubscribe(topic, connection);
    this.topics.delete(connection);
  }

  private deliver(message: TopicMessage): void {
    for (const connection of this.subscribers.get(message.topic) ?? []) this.deliverTo(connection, message);
  }

  private *deliverInSteps(message: TopicMessage): Steps {
    // A client that subscribes again meanwhile must not get the message twice.
    for (const connection of [...this.subscribers.get(message.topic)!]) {
      if (this.topics.get(connection)?.has(message.topic) === true) this.deliverTo(connection, message);
      yield;
    }
  }

  private deliverTo(connection: Connection, message: TopicMessage): void {
    const { topic } = message;
    this.progress.beforeMessage(connection);
    if (connection.backlog < MAX_UNREAD_BYTES) this.host.notify(connection, TopicNotices.message, message);
    else {
      this.unsubscribe(topic, connection);
      this.host.notify(connection, TopicNotices.overflow, { topic });
    }
  }

  private unsubscribe(topic: string, connection: Connection): void {
    this.topics.get(connection)?.delete(topic);
    const subscribers = this.subscribers.get(topic);
    if (subscribers?.delete(connection) === true && subscribers.size === 0) this.subscribers.delete(topic);
  }
}
