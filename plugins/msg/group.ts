import { nodeOfOwner } from 'chorale/sdk/engine';
import { OVERHEAD_BYTES } from 'chorale/sdk/internal';
import { SaError } from 'chorale/sdk/library';
import type { Content } from './messages.proto.js';
import { GroupPolicy } from './protocol.js';
import type { Queue } from './queue.js';

export class Group {
  /** The name keys of the member queues, in insertion order. */
  members = new Set<string>();
  /** The index of the next member in round-robin order. */
  cursor = 0;

  constructor(
    /** The key of its name. */
    readonly name: string,
    readonly policy: GroupPolicy,
  ) {}

  get overhead(): number {
    return OVERHEAD_BYTES.container + this.members.size * OVERHEAD_BYTES.part;
  }

  /** If the member at the cursor is removed, the cursor moves to the next remaining one. Returns false if none was a member. */
  remove(queues: ReadonlySet<string>): boolean {
    const before = [...this.members];
    const rest = before.filter((queue) => !queues.has(queue));
    if (rest.length === before.length) return false;
    const keptBeforeCursor = before.slice(0, this.cursor).filter((queue) => !queues.has(queue)).length;
    this.members = new Set(rest);
    this.cursor = this.turn(keptBeforeCursor);
    return true;
  }

  /**
   * Selects, among the members `queues`, the destinations of a message sent from `node`, whether they are full or not. Throws
   * ERR_QUEUE_NOT_AVAILABLE if there are no members.
   */
  choose(queues: readonly Queue[], content: Content, node: number): readonly Queue[] {
    if (queues.length === 0) throw new SaError('ERR_QUEUE_NOT_AVAILABLE', 'the group has no queues');
    if (this.policy === GroupPolicy.BROADCAST) return queues;
    const inTurn = [...queues.slice(this.cursor), ...queues.slice(0, this.cursor)];
    const chosen = this.oneOf(inTurn, content, node);
    this.cursor = this.turn(queues.indexOf(chosen) + 1);
    return [chosen];
  }

  private oneOf(inTurn: readonly Queue[], { priority }: Content, node: number): Queue {
    const local = inTurn.filter((queue) => queue.isOpen && nodeOfOwner(queue.owner) === node);
    if (this.policy === GroupPolicy.ROUND_ROBIN || local.length === 0) return inTurn[0]!;
    if (this.policy === GroupPolicy.LOCAL_ROUND_ROBIN) return local[0]!;
    return local.reduce((best, queue) => (queue.room(priority) > best.room(priority) ? queue : best));
  }

  private turn(position: number): number {
    return this.members.size === 0 ? 0 : position % this.members.size;
  }
}
