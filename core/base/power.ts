/** An open watchdog: restarts the machine if it is not kept alive. */
export interface Watchdog {
  /** Feeds the watchdog, which restarts its timeout. */
  keepAlive(): void;
  /** Requests a timeout in seconds; returns the one that the device will use. */
  setTimeout(seconds: number): number;
  /** Disarms the watchdog. */
  close(): void;
}

/** The outcome of `Power.arm`: the timeout in force, or the reason why the device is not armed. */
export type Arming = { readonly seconds: number; readonly error?: undefined } | { readonly error: string };

/** The capability `power`: the machine's watchdog device, reboot and power-off. */
export interface Power {
  /** Opens the device at a path; throws an Error with the cause if it cannot. */
  open(device: string): Watchdog;
  /**
   * Opens a watchdog that resets the machine at most `seconds` after the last `keepAlive`, or after the daemon's death. It is not
   * disarmed when the engine stops.
   */
  arm?(device: string, seconds: number, listener: (outcome: Arming) => void): Pick<Watchdog, 'keepAlive' | 'close'>;
  /** Reboots at once, without a shutdown. */
  restartMachine(): void;
  /** Switches the machine off. */
  powerOff(): void;
}
