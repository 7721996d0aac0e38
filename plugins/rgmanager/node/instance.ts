import type { Limit, Resource } from '../configuration/types.js';

/** Counts events against a limit. */
export class Allowance {
  private times: number[] = [];

  /** Counts an event, unless the limit is reached. */
  take({ count, withinMs }: Limit, now: number): boolean {
    if (withinMs > 0) this.times = this.times.filter((time) => now - time < withinMs);
    if (this.times.length >= count) return false;
    this.times.push(now);
    return true;
  }

  clear(): void {
    this.times = [];
  }
}

/** The state of one place of a resource on this node. */
export class Instance {
  children: readonly Instance[];
  isRunning = false;
  /** Its agent has rejected the last start, and so has started nothing. */
  isRefused = false;
  /** A probe has not found it on this node, and no start has reached it since. */
  isUnstarted = false;
  /** The last process of its start has ended since its last check. */
  hasExited = false;
  isDegraded = false;
  /** The reason why this non-critical subtree was given up. It stays stopped until it convalesces or changes. */
  givenUp: string | undefined;
  /** It has stopped with a subtree that was given up, and no start has reached it since. */
  isLeftStopped = false;
  needsReconfig = false;
  startedAt = 0;
  /** By depth. */
  readonly checkedAt = new Map<number, number>();
  readonly restarts = new Allowance();
  readonly failures = new Allowance();

  constructor(public resource: Resource) {
    this.children = resource.children.map((child) => new Instance(child));
  }

  /** Itself and its descendants, in start order. */
  *all(): Generator<Instance> {
    yield this;
    for (const child of this.children) yield* child.all();
  }

  leaveStopped(): void {
    for (const instance of this.all()) instance.isLeftStopped = true;
  }

  markRunning(now: number): void {
    this.isRunning = true;
    this.isUnstarted = false;
    this.startedAt = now;
    this.checkedAt.clear();
  }
}
