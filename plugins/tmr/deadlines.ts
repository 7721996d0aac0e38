import type { SaTime } from 'chorale/sdk/library';

export interface Deadline {
  due: SaTime;
  /** The index in the heap, or -1. Maintained by `Deadlines`. */
  index: number;
}

/** An indexed binary min-heap of deadlines on one clock, from which any entry can be removed. */
export class Deadlines<T extends Deadline> {
  private readonly heap: T[] = [];

  get first(): T | undefined {
    return this.heap[0];
  }

  add(one: T): void {
    this.put(one, this.heap.length);
    this.siftUp(one);
  }

  /** Does nothing if the entry is not in the heap. */
  remove(one: T): void {
    const { index } = one;
    if (index < 0 || this.heap[index] !== one) return;
    const last = this.heap.pop()!;
    if (last !== one) {
      this.put(last, index);
      this.siftUp(last);
      this.siftDown(last);
    }
    one.index = -1;
  }

  private put(one: T, index: number): void {
    this.heap[index] = one;
    one.index = index;
  }

  private siftUp(one: T): void {
    while (one.index > 0) {
      const { index } = one;
      const parent = this.heap[(index - 1) >> 1]!;
      if (one.due >= parent.due) return;
      this.put(one, parent.index);
      this.put(parent, index);
    }
  }

  private siftDown(one: T): void {
    for (;;) {
      const { index } = one;
      const [left, right] = [this.heap[2 * index + 1], this.heap[2 * index + 2]];
      const child = left && right && right.due < left.due ? right : left;
      if (child === undefined || child.due >= one.due) return;
      this.put(one, child.index);
      this.put(child, index);
    }
  }
}
