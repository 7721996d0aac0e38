/** A binary min-heap of numbers. */
export class IdHeap {
  private readonly ids: number[] = [];

  get size(): number {
    return this.ids.length;
  }

  replace(ids: Iterable<number>): void {
    this.ids.length = 0;
    for (const id of ids) this.push(id);
  }

  push(id: number): void {
    const { ids } = this;
    let at = ids.push(id) - 1;
    for (let parent = (at - 1) >> 1; at > 0 && ids[parent]! > id; parent = (at - 1) >> 1) {
      ids[at] = ids[parent]!;
      at = parent;
    }
    ids[at] = id;
  }

  pop(): number | undefined {
    const { ids } = this;
    const first = ids[0];
    const last = ids.pop()!;
    if (ids.length === 0) return first;
    let at = 0;
    for (let child = 1; child < ids.length; child = 2 * at + 1) {
      if (child + 1 < ids.length && ids[child + 1]! < ids[child]!) child++;
      if (ids[child]! >= last) break;
      ids[at] = ids[child]!;
      at = child;
    }
    ids[at] = last;
    return first;
  }
}
