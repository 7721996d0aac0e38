import type { Clock, Timer } from 'chorale/sdk/engine';

/** An interruptible wait, used by one caller at a time. */
export class Wait {
  private readonly timer: Timer;
  private isEnded = false;
  private finish = (): void => undefined;

  constructor(clock: Clock) {
    this.timer = clock.timer(() => this.finish());
  }

  for(milliseconds: number): Promise<void> {
    return this.until(undefined, Math.max(0, milliseconds));
  }

  /** Resolves when the work settles or the timeout expires. */
  async until(work: Promise<unknown> | undefined, milliseconds = Infinity): Promise<void> {
    if (this.isEnded) return;
    await new Promise<void>((resolve) => {
      this.finish = resolve;
      work?.then(this.finish, this.finish);
      if (milliseconds < Infinity) this.timer.start(milliseconds);
    });
    this.timer.stop();
  }

  /** Ends this wait, and every later one at once. */
  end(): void {
    this.isEnded = true;
    this.finish();
  }
}
