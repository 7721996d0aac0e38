import { Assembly, type BufferPool } from './assembly.js';

/** A partly received message that a member sends on behalf of node `name`, which is not on the ring. */
export interface ProxiedMessage {
  readonly name: number;
  readonly assembly: Assembly;
}

/**
 * Reassembly state, in one assembly set, of messages that members send on behalf of nodes outside the ring. A member finishes one such
 * message before it begins the next, so each member has at most one open, however many nodes it is a proxy for.
 */
export class ProxiedStreams {
  private readonly streams = new Map<number, ProxiedMessage>();

  constructor(private readonly pool: BufferPool) {}

  /** The assembly for a frame that `member` sends on behalf of node `name`. */
  of(member: number, name: number): Assembly {
    const known = this.streams.get(member);
    if (known?.name === name) return known.assembly;
    known?.assembly.reset();
    const stream = { name, assembly: known?.assembly ?? new Assembly(this.pool) };
    this.streams.set(member, stream);
    return stream.assembly;
  }

  /** The partly received message from this member. */
  unfinishedOf(member: number): ProxiedMessage | undefined {
    const stream = this.streams.get(member);
    return stream !== undefined && stream.assembly.lastFragment !== 0 ? stream : undefined;
  }

  get unfinished(): number {
    let count = 0;
    for (const { assembly } of this.streams.values()) if (assembly.length > 0) count++;
    return count;
  }

  /** The member has left: its unfinished message will never be completed. */
  forget(member: number): void {
    this.streams.get(member)?.assembly.endMessage();
    this.streams.delete(member);
  }

  /** The members that have sent a proxied message. */
  keys(): Iterable<number> {
    return this.streams.keys();
  }
}
