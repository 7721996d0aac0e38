import type { Clock, Timer } from '../../../base/clock.js';
import type { Power, Watchdog } from '../../../base/power.js';
import type { CapabilityUser } from '../../../host/contract/capabilities.js';

/** The timeout of Linux's softdog. */
const DEFAULT_SECONDS = 60;

/** A host's watchdog device. */
export class SimulatedWatchdog implements Watchdog {
  /** The reason why it cannot be armed. */
  error: string | undefined;
  seconds = 0;
  private readonly expiry: Timer;

  constructor(
    private readonly clock: Clock,
    reset: () => void,
  ) {
    this.expiry = clock.timer(reset);
  }

  get isArmed(): boolean {
    return this.expiry.running;
  }

  capability(user: CapabilityUser): Pick<Power, 'open' | 'arm'> {
    return {
      open: () => {
        if (this.error !== undefined) throw new Error(this.error);
        this.setTimeout(DEFAULT_SECONDS);
        return this;
      },
      arm: (device, seconds, listener) => {
        const { error } = this;
        if (error === undefined) this.setTimeout(seconds);
        this.clock
          .timer(() => user.run(device, () => listener(error === undefined ? { seconds } : { error })))
          .start(0);
        return this;
      },
    };
  }

  setTimeout(seconds: number): number {
    this.expiry.start(1000 * seconds);
    return (this.seconds = seconds);
  }

  keepAlive(): void {
    if (this.isArmed) this.expiry.start(1000 * this.seconds);
  }

  close(): void {
    this.expiry.stop();
  }
}
