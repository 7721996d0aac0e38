import { synchronous } from './synchronous.js';

/** Long work as a generator. The event loop may run at each `yield`, so a step should take well under a millisecond. */
export type Steps<T = void> = Generator<void, T, void>;

/** Recurring work that a function does one step at a time. */
export interface TurnTask {
  /** It waits for its turn. */
  readonly isPending: boolean;
  /** Takes steps now while this turn has time, and the rest later. A pending task keeps its place. */
  run(): void;
  /** Takes no step before the present work has returned. */
  schedule(): void;
  /** Drops the pending steps, until the next `run` or `schedule`. */
  cancel(): void;
}

/** Runs generators one after the other. */
export interface TurnQueue {
  /** The number of unfinished generators. */
  readonly length: number;
  /** It begins at once if the queue is empty and this turn has time. */
  add(steps: Steps): void;
  /** Takes all steps now, until at most `keep` generators are left. Default: none. */
  finish(keep?: number): void;
  /** Abandons the unfinished generators. */
  clear(): void;
}

/**
 * A service's share of the event loop. All services of a node have a few milliseconds in each turn, and get the later turns in
 * rotation. Work pauses at different steps on each node, so no replicated result may depend on where it does.
 */
export interface Turns {
  /** `step` returns true while there is more to do. */
  task(step: () => boolean): TurnTask;
  /** Creates a queue for node-local work, whose generators run one after the other. */
  queue(): TurnQueue;
  /**
   * Continues the handler of an ordered message in steps, which may change replicated state. The engine gets its next message, request
   * or configuration after the last one. Its timers and status hooks can run in between. The caller must change nothing after
   * this call, except by calling it again. Called from a step, it continues when that step's generator has ended.
   */
  inOrder(steps: Steps): void;
  /** For a loop within a step or a request: whether this turn's time is used up. */
  shouldYield(): boolean;
  /** Takes one step, and more while this turn has time. Returns true after the last one. */
  advance(steps: Steps): boolean;
  /** @internal Offers the work of `inOrder` to `take` first, which returns true if it accepts it. */
  divertOrdered(take: (steps: Steps) => boolean): void;
}

/** Takes all steps at once. */
export function finishSteps<T>(steps: Steps<T>): T {
  synchronous(steps, 'a function for steps');
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** @internal Short work that has to keep its place among longer work. */
export function* oneStep(work: () => void): Steps {
  work();
}
