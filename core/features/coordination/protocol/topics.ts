import { Nothing, broadcast, notice, query } from '../../../client/protocol/sessions.js';
import { CaughtUp, Progress, TopicMessage, TopicName, WatchedServices } from './topics.proto.js';

export const Topics = {
  subscribe: query(9, TopicName, Nothing),
  unsubscribe: query(10, TopicName, Nothing),
  publish: broadcast(11, TopicMessage),
  /** The notices name the same services from then on. */
  progress: query(12, WatchedServices, Progress),
} as const;

export const TopicNotices = {
  message: notice(8, TopicMessage),
  /** The node has ended the subscription, because the client does not read. */
  overflow: notice(9, TopicName),
  /** Precedes a message, unless it would equal the client's last `Progress`. */
  progress: notice(10, Progress),
  caughtUp: notice(11, CaughtUp),
} as const;

/** The unread messages that the node keeps for a client, and the client for a subscription. */
export const MAX_UNREAD_BYTES = 32 * 1024 * 1024;
/** The topics to which one client may subscribe. */
export const MAX_TOPICS = 10_000;
