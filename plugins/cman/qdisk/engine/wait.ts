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
    return this.begin(() => this.timer.start(Math.max(0, milliseconds)));
  }

  /** Resolves when the work settles or the timeout expires. */
  until(work: Promise<unknown>, milliseconds = Infinity): Promise<void> {
    return this.begin(() => {
      work.then(this.finish, this.finish);
      if (milliseconds < Infinity) this.timer.start(milliseconds);
    });
  }

  /** Ends this wait, and every later one at once. */
  end(): void {
    this.isEnded = true;
    this.finish();
  }

  private async begin(start: () => void): Promise<void> {
    if (this.isEnded) return;
    await new Promise<void>((resolve) => {
      this.finish = resolve;
      start();
    });
    this.timer.stop();
  }
}
