import { Block, empty, type Layout, type Struct } from './memory.js';
import { puppet } from './puppet.js';

/** What the notification buffers of all services have. */
export interface TrackedHead {
  readonly numberOfItems: number;
  readonly notification: bigint;
}

/** A notification buffer as a C program gives it: with room of its own, or for the library to make. */
export class TrackedBuffer<B extends TrackedHead, N> {
  readonly block: Block;
  private readonly room: Block | undefined;

  constructor(
    private readonly layout: Struct<B>,
    private readonly entry: Layout<N>,
    capacity: number | undefined,
  ) {
    this.block = empty(layout);
    if (capacity === undefined) return;
    this.room = new Block(new Uint8Array(capacity * entry.size));
    this.block.view.setUint32(layout.at.numberOfItems, capacity, true);
    this.block.point(layout.at.notification, this.room);
  }

  get head(): B {
    return this.layout.read(this.block.view, 0);
  }

  /** After a call that did well; memory of the library's is freed, as the program has to. */
  entries(): N[] {
    const { notification, numberOfItems } = this.head;
    if (this.room !== undefined) return entriesOf(this.entry, this.room.view, numberOfItems);
    const entries = entriesAt(this.entry, notification, numberOfItems);
    puppet().direct('free', notification);
    return entries;
  }
}

/** Entries somewhere in the program's memory. */
export function entriesAt<N>(entry: Layout<N>, address: bigint, count: number): N[] {
  return entriesOf(entry, puppet().peek(address, count * entry.size), count);
}

function entriesOf<N>(entry: Layout<N>, view: DataView, count: number): N[] {
  return Array.from({ length: count }, (_, at) => entry.read(view, at * entry.size));
}

/** What a callback was given by pointer; undefined for a null pointer. */
export function pointed<T>(layout: Layout<T>, address: bigint): T | undefined {
  return address === 0n ? undefined : layout.read(puppet().peek(address, layout.size), 0);
}
