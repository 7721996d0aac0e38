import { closeSync, constants, fstatSync, openSync, readFileSync, writeSync } from 'node:fs';
import type { Logger } from '../../base/logger.js';
import { attempt, messageOf } from '../../base/errors.js';
import type { Power, Watchdog } from '../../base/power.js';
import { loadNative } from '../../platform/native.js';
import { SysrqCommand, triggerSysrq } from '../../platform/sysrq.js';

/** Written before closing, it disarms the watchdog. */
const MAGIC_CLOSE = 'V';

/** The local watchdog device and power control. */
export class LocalPower implements Omit<Power, 'arm'> {
  constructor(private readonly log: Logger) {}

  open(device: string): DeviceWatchdog {
    const file = openSync(device, constants.O_WRONLY);
    if (fstatSync(file).isCharacterDevice()) return new DeviceWatchdog(file, this.log);
    closeSync(file);
    throw new Error(
      'it is not a character device: specify a watchdog such as /dev/watchdog, and load its kernel module',
    );
  }

  /** See `Power.arm`. Throws, and leaves the device disarmed, if it cannot keep that promise. */
  arm(device: string, wanted: number): { readonly watchdog: Watchdog; readonly seconds: number } {
    const watchdog = this.open(device);
    try {
      const { seconds, hasMagicClose } = loadNative().configureWatchdog(watchdog.file, wanted);
      if (!hasMagicClose) throw new Error('its driver stops it when the daemon dies: use another, such as softdog');
      if (seconds > wanted || seconds < 1)
        throw new Error(`its timeout is ${seconds} s and cannot be set to ${wanted} s: configure the longer one`);
      return { watchdog, seconds };
    } catch (error) {
      watchdog.close();
      throw error;
    }
  }

  restartMachine(): void {
    this.sysrq(SysrqCommand.RESTART, 'restarted');
  }

  powerOff(): void {
    this.sysrq(SysrqCommand.OFF, 'turned off');
  }

  private sysrq(to: SysrqCommand, what: string): void {
    this.log.log('emerg', `the machine is ${what}: a resource has failed`);
    try {
      triggerSysrq(to);
    } catch (error) {
      this.log.log('emerg', `the machine cannot be ${what}: ${messageOf(error)}. The daemon has to run as root`);
    }
  }
}

/** Any write resets the watchdog's timer. `setTimeout` leaves the driver's timeout as it is. */
class DeviceWatchdog implements Watchdog {
  constructor(
    readonly file: number,
    private readonly log: Logger,
  ) {}

  keepAlive(): void {
    try {
      writeSync(this.file, '\0');
    } catch (error) {
      this.log.log('error', `the watchdog cannot be kept alive: ${messageOf(error)}`);
    }
  }

  setTimeout(seconds: number): number {
    const { rdev } = fstatSync(this.file);
    // Major 10, minor 130 is /dev/watchdog, which is the same device as watchdog0.
    const minor = rdev & 0xff;
    const name = minor === 130 ? 'watchdog0' : `watchdog${minor}`;
    const timeout = Number(attempt(() => readFileSync(`/sys/class/watchdog/${name}/timeout`, 'utf8')));
    return Number.isInteger(timeout) && timeout > 0 ? timeout : seconds;
  }

  close(): void {
    try {
      writeSync(this.file, MAGIC_CLOSE);
      closeSync(this.file);
    } catch (error) {
      this.log.log('error', `the watchdog cannot be closed, it may restart the machine: ${messageOf(error)}`);
    }
  }
}
