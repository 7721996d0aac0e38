/** A binary min-heap. */
export class Heap<T> {
  private readonly items: T[] = [];

  constructor(private readonly keyOf: (item: T) => number) {}

  get length(): number {
    return this.items.length;
  }

  get first(): T | undefined {
    return this.items[0];
  }

  replace(items: Iterable<T>): void {
    this.items.length = 0;
    for (const item of items) this.push(item);
  }

  push(item: T): void {
    const { items, keyOf } = this;
    let at = items.push(item) - 1;
    for (let parent = (at - 1) >> 1; at > 0 && keyOf(items[parent]!) > keyOf(item); parent = (at - 1) >> 1) {
      items[at] = items[parent]!;
      at = parent;
    }
    items[at] = item;
  }

  pop(): T | undefined {
    const { items, keyOf, first } = this;
    const last = items.pop()!;
    if (items.length === 0) return first;
    let at = 0;
    for (let child = 1; child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && keyOf(items[child + 1]!) < keyOf(items[child]!)) child++;
      if (keyOf(items[child]!) >= keyOf(last)) break;
      items[at] = items[child]!;
      at = child;
    }
    items[at] = last;
    return first;
  }
}
