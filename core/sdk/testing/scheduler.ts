/** A scheduled event. */
export interface ScheduledEvent {
  happen(): void;
}

/**
 * Virtual time and the event queue of a whole cluster, ordered by time and then by the order of scheduling. It is a binary heap in
 * parallel arrays; nothing is allocated per entry.
 *
 * Entries cannot be removed: a cancelled event fires and does nothing.
 */
export class Scheduler {
  /** Milliseconds since the simulation began. */
  now = 0;
  /** The number of events processed. */
  steps = 0;
  private readonly times: number[] = [];
  private readonly orders: number[] = [];
  private readonly events: ScheduledEvent[] = [];
  private count = 0;
  private scheduled = 0;

  /** Schedules `event` at `time`, or now if that has passed. */
  at(time: number, event: ScheduledEvent): void {
    const due = time > this.now ? time : this.now;
    let hole = this.count++;
    // A new entry has the highest order: at the same time it stays below.
    while (hole > 0 && this.times[(hole - 1) >> 1]! > due) hole = this.move((hole - 1) >> 1, hole);
    this.times[hole] = due;
    this.orders[hole] = this.scheduled++;
    this.events[hole] = event;
  }

  /** Schedules a function. Each call allocates. */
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
    let hole = 0;
    for (let child = 1; child < last; child = 2 * hole + 1) {
      if (child + 1 < last && this.isBefore(child + 1, child)) child++;
      if (this.isBefore(last, child)) break;
      hole = this.move(child, hole);
    }
    // The lists keep their length: making them shorter and longer again costs more than the heap.
    this.move(last, hole);
    event.happen();
  }

  /** Runs all events due until `time`, and advances time to it. */
  runUntil(time: number): void {
    while (this.next <= time) this.step();
    this.now = time;
  }

  /** Moves an entry into the hole, and returns the new hole. */
  private move(from: number, hole: number): number {
    this.times[hole] = this.times[from]!;
    this.orders[hole] = this.orders[from]!;
    this.events[hole] = this.events[from]!;
    return from;
  }

  private isBefore(a: number, b: number): boolean {
    const { times, orders } = this;
    return times[a]! < times[b]! || (times[a] === times[b] && orders[a]! < orders[b]!);
  }
}
