import type { MsgSpace } from './space.js';

/** The ids of answered requests are dropped when so many more than the open ones have collected. */
const SLACK = 64;

/** Remembers which queue has got the message of each waiting sender. It is not replicated, because only the check of a grant uses it. */
export class RequestQueues {
  /** The names, by sender id. */
  private readonly names = new Map<bigint, string>();

  constructor(private readonly space: () => MsgSpace) {}

  /** Undefined if no sender waits, or its message was read before this node got the state. */
  nameOf(senderId: bigint): string | undefined {
    return this.space().requests.has(senderId) ? this.names.get(senderId) : undefined;
  }

  add(senderId: bigint, queue: string): void {
    const { requests } = this.space();
    this.names.set(senderId, queue);
    if (this.names.size <= 2 * requests.size + SLACK) return;
    for (const id of this.names.keys()) if (!requests.has(id)) this.names.delete(id);
  }

  stateReplaced(): void {
    const { requests, queues } = this.space();
    const unknown = new Set([...requests.keys()].filter((id) => !this.names.has(id)));
    for (const { name, areas, taken } of queues.values()) {
      if (unknown.size === 0) return;
      for (const messages of [...areas, taken.map(({ message }) => message)])
        for (const { senderId } of messages) if (unknown.delete(senderId)) this.names.set(senderId, name);
    }
  }
}
