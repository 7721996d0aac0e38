import { role } from '../../../host/contract/tokens.js';

/** Messages of wide topics. Every node of every ring gets them, in one order with the messages of wide groups. */
export interface WideTopics {
  /** Whether `rings.wide` names it. */
  isWide(name: Uint8Array): boolean;
  /** Copies and sends the concatenation of `parts`. Returns false if this node has too much in flight; retry in `whenRoom`. */
  publish(parts: readonly Uint8Array[]): boolean;
  /** Calls `listener` once. */
  whenRoom(listener: () => void): void;
  /** Sets the only listener. */
  listen(listener: WideTopicListener | undefined): void;
}

export interface WideTopicListener {
  /** Called at most once for each message, in its sender's order, and always on the sender. `data` is valid until the call returns. */
  message(data: Uint8Array, sender: number): void;
  /** Nodes have left or joined. This node does not get what a node publishes while it is away. A node may be in both lists. */
  nodesChanged?(left: readonly number[], joined: readonly number[]): void;
}

/** An engine that carries topics. */
export interface TopicService {
  serveWide(topics: WideTopics | undefined): void;
}
export const TOPIC_SERVICE = role<TopicService>('TopicService');
