import type { CapabilityUser, Clock, Power, Timer } from 'chorale/sdk';

/** A host's watchdog device. */
export class SimulatedWatchdog {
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

  capability(user: CapabilityUser): Pick<Power, 'arm'> {
    return {
      arm: (device, seconds, listener) => {
        const { error } = this;
        if (error === undefined) this.expiry.start(1000 * (this.seconds = seconds));
        this.clock
          .timer(() => user.run(device, () => listener(error === undefined ? { seconds } : { error })))
          .start(0);
        return this;
      },
    };
  }

  keepAlive(): void {
    if (this.isArmed) this.expiry.start(1000 * this.seconds);
  }

  close(): void {
    this.expiry.stop();
  }
}
