/** A scheduled event. */
export interface ScheduledEvent {
  happen(): void;
}

const FIRST_CAPACITY = 1024;

/**
 * Virtual time and the event queue of a whole cluster, ordered by time and then by the order of scheduling. It is a binary heap in
 * typed arrays; nothing is allocated per entry.
 *
 * Entries cannot be removed: a cancelled event fires and does nothing.
 */
export class Scheduler {
  /** Milliseconds since the simulation began. */
  now = 0;
  /** The number of events processed. */
  steps = 0;
  private times = new Float64Array(FIRST_CAPACITY);
  private orders = new Float64Array(FIRST_CAPACITY);
  private readonly events: ScheduledEvent[] = [];
  private count = 0;
  private scheduled = 0;

  /** Schedules `event` at `time`, or now if that has passed. */
  at(time: number, event: ScheduledEvent): void {
    if (this.count === this.times.length) this.grow();
    const due = time > this.now ? time : this.now;
    this.siftUp(this.count++, due, this.scheduled++, event);
  }

  /** Schedules a function. Each call allocates, so use it only for rare events. */
  call(time: number, action: () => void): void {
    this.at(time, { happen: action });
  }

  /** The time of the next event; Infinity if there is none. */
  get next(): number {
    return this.count === 0 ? Infinity : this.times[0]!;
  }

  /** Advances time to the next event and runs it. The queue must not be empty. */
  step(): void {
    const event = this.events[0]!;
    this.now = this.times[0]!;
    this.steps++;
    const last = --this.count;
    // The list keeps its length: making it shorter and longer again costs more than the heap.
    if (last > 0) this.siftDown(this.times[last]!, this.orders[last]!, this.events[last]!);
    event.happen();
  }

  /** Runs all events due until `time`, and advances time to it. */
  runUntil(time: number): void {
    while (this.next <= time) this.step();
    this.now = time;
  }

  private siftUp(from: number, time: number, order: number, event: ScheduledEvent): void {
    const { times, orders, events } = this;
    let hole = from;
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      // A new entry has the highest order: at the same time it stays below.
      if (times[parent]! <= time) break;
      times[hole] = times[parent]!;
      orders[hole] = orders[parent]!;
      events[hole] = events[parent]!;
      hole = parent;
    }
    times[hole] = time;
    orders[hole] = order;
    events[hole] = event;
  }

  private siftDown(time: number, order: number, event: ScheduledEvent): void {
    const { times, orders, events, count } = this;
    let hole = 0;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= count) break;
      const right = child + 1;
      if (right < count && isBefore(times[right]!, orders[right]!, times[child]!, orders[child]!)) child = right;
      if (isBefore(time, order, times[child]!, orders[child]!)) break;
      times[hole] = times[child]!;
      orders[hole] = orders[child]!;
      events[hole] = events[child]!;
      hole = child;
    }
    times[hole] = time;
    orders[hole] = order;
    events[hole] = event;
  }

  private grow(): void {
    const times = new Float64Array(2 * this.times.length);
    const orders = new Float64Array(2 * this.orders.length);
    times.set(this.times);
    orders.set(this.orders);
    this.times = times;
    this.orders = orders;
  }
}

function isBefore(timeA: number, orderA: number, timeB: number, orderB: number): boolean {
  return timeA < timeB || (timeA === timeB && orderA < orderB);
}
