import type { Clock, Timer } from '../../base/clock.js';
import { synchronous } from '../../base/synchronous.js';
import { finishSteps, type Steps, type TurnQueue, type TurnTask, type Turns } from '../../base/turns.js';
import type { Guard } from '../loading/clock-scope.js';
import { TimeSlice } from './time-slice.js';
import { StepSequence } from './step-sequence.js';

/** Gives the turns of a node's event loop to the services that have work left, in rotation. */
export class TurnScheduler {
  readonly timeSlice: TimeSlice;
  private readonly waiting = new Set<ServiceTurns>();
  private timer: Timer | undefined;
  private isInTurn = false;
  private hasSkipped = false;

  constructor(
    private readonly clock: Clock,
    simulatedSteps?: number,
  ) {
    this.timeSlice = new TimeSlice(clock, () => this.requestTurn(), simulatedSteps);
  }

  add(service: ServiceTurns): void {
    this.waiting.add(service);
    this.requestTurn();
  }

  private requestTurn(): void {
    this.timer ??= this.clock.timer(() => this.turn());
    if (!this.isInTurn && !this.timer.running) this.timer.start(0);
  }

  private turn(): void {
    const { timeSlice, waiting } = this;
    // Two long steps should not share a turn, but waiting work gets at least every second one.
    this.hasSkipped = timeSlice.isOverdrawn && !this.hasSkipped;
    timeSlice.reset();
    if (this.hasSkipped) return this.requestTurn();
    this.isInTurn = true;
    try {
      for (const service of waiting) {
        waiting.delete(service);
        service.takeTurn();
        if (timeSlice.isSpent()) break;
      }
    } finally {
      this.isInTurn = false;
      // New work has its own time slice, so a short request does not wait behind long work.
      timeSlice.reset();
      if (waiting.size > 0) this.requestTurn();
    }
  }
}

/** The tasks of one service, which share its turns in rotation. */
export class ServiceTurns implements Turns {
  /** Until an inbox takes this over, nothing would hold the next message back. */
  inOrder: Turns['inOrder'] = finishSteps;
  readonly timeSlice: TimeSlice;
  private readonly pending = new Set<() => void>();
  private isClosed = false;

  /** @param guard runs the work that has waited */
  constructor(
    private readonly scheduler: TurnScheduler,
    private readonly guard: Guard = (work) => work(),
  ) {
    this.timeSlice = scheduler.timeSlice;
  }

  /** The inbox holds the service's next messages back until the steps have ended. */
  orderThrough(inbox: Turns['inOrder']): void {
    this.inOrder = inbox;
  }

  task(step: () => boolean): TurnTask {
    const { timeSlice, pending } = this;
    let isRunning = false;
    let isCancelled = false;
    const schedule = (): void => {
      if (this.isClosed) return;
      pending.add(work);
      this.scheduler.add(this);
    };
    const work = (): void => {
      isRunning = true;
      isCancelled = false;
      timeSlice.enter();
      try {
        while (!this.isClosed && synchronous(step(), 'the step of a task') && !isCancelled)
          if (timeSlice.isSpent()) return schedule();
      } finally {
        timeSlice.leave();
        isRunning = false;
      }
    };
    return {
      get isPending() {
        return pending.has(work);
      },
      run: () => (isRunning || pending.has(work) || timeSlice.isSpent() ? schedule() : work()),
      schedule,
      cancel: () => {
        isCancelled = true;
        pending.delete(work);
      },
    };
  }

  queue(): TurnQueue {
    const sequence = new StepSequence(this.advance);
    const task = this.task(() => sequence.proceed());
    return {
      get length() {
        return sequence.length;
      },
      add: (steps) => {
        sequence.push(steps);
        task.run();
      },
      finish: (keep) => sequence.finish(keep),
      clear: () => sequence.clear(),
    };
  }

  shouldYield(): boolean {
    return this.timeSlice.isSpent();
  }

  readonly advance = (steps: Steps): boolean => {
    const { timeSlice } = this;
    // The `next` of an async generator is never done.
    synchronous(steps, 'a function for steps');
    timeSlice.enter();
    try {
      while (steps.next().done !== true) if (timeSlice.isSpent()) return false;
      return true;
    } finally {
      timeSlice.leave();
    }
  };

  divertOrdered(take: (steps: Steps) => boolean): void {
    const { inOrder } = this;
    this.inOrder = (steps) => void (take(steps) || inOrder(steps));
  }

  takeTurn(): void {
    const [work] = this.pending;
    if (work === undefined) return;
    this.pending.delete(work);
    if (this.pending.size > 0) this.scheduler.add(this);
    this.guard(work);
  }

  /** No task takes another step. */
  close(): void {
    this.isClosed = true;
    this.pending.clear();
  }
}

const standalone = new WeakMap<Clock, Turns>();

/** The `turns` of a context. One that a test has built without them gets its own, on its clock. */
export function turnsOf({ clock, turns }: { readonly clock: Clock; readonly turns?: Turns | undefined }): Turns {
  if (turns !== undefined) return turns;
  if (!standalone.has(clock)) standalone.set(clock, new ServiceTurns(new TurnScheduler(clock)));
  return standalone.get(clock)!;
}
