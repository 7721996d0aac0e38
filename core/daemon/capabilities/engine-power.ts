import { messageOf } from '../../base/errors.js';
import type { Arming, Power, Watchdog } from '../../base/power.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import type { LocalPower } from '../machine/local-power.js';
import type { EventPorts } from './event-ports.js';

/** The machine's power controls for one engine. The outcome of `arm` is an event, so that a replay has it too. */
export function enginePower(power: LocalPower, user: CapabilityUser, ports: EventPorts): Power {
  return {
    open: (device) => power.open(device),
    restartMachine: () => power.restartMachine(),
    powerOff: () => power.powerOff(),
    arm: (device, seconds, listener) => {
      const port = ports.once(user, `watchdog ${device}`, listener);
      let watchdog: Watchdog | undefined;
      let outcome: Arming;
      try {
        const armed = power.arm(device, seconds);
        watchdog = armed.watchdog;
        outcome = { seconds: armed.seconds };
      } catch (error) {
        outcome = { error: messageOf(error) };
      }
      process.nextTick(() => port.emit(outcome));
      return { keepAlive: () => watchdog?.keepAlive(), close: () => watchdog?.close() };
    },
  };
}
