/** An open watchdog: restarts the machine if it is not kept alive. */
export interface Watchdog {
  keepAlive(): void;
  /** Requests a timeout in seconds; returns the one that the device will use. */
  setTimeout(seconds: number): number;
  /** Disarms the watchdog. */
  close(): void;
}

/** The capability `power`: the machine's watchdog device, reboot and power-off. */
export interface Power {
  /** Opens the device at a path; throws an Error with the cause if it cannot. */
  open(device: string): Watchdog;
  /** Reboots at once, without a shutdown. */
  restartMachine(): void;
  powerOff(): void;
}
