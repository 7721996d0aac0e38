import type { Machine } from '../../../../core/base/machine.js';
import type { Power } from '../../../../core/base/power.js';

/** The clock advances by this much per reading. */
const TICK_NS = 1_000_000n;

/** A healthy machine: memory use and load vary within their limits, and the clock advances with each reading. */
export function simulatedMachine(): Machine {
  let readings = 0;
  let ns = 0n;
  return {
    memoryUsedPercent: () => 30 + ((++readings * 37) % 60),
    load15: () => 0.5 + ((++readings * 7) % 20) / 10,
    monotonicNs: () => (ns += TICK_NS),
    epochMs: () => Number(ns / TICK_NS),
    userId: () => 0,
    processName: () => 'simulated',
  };
}

/** Restarts nothing. Calls `wrong` for any action that a healthy machine must never undergo. */
export function simulatedPower(wrong: (what: string) => void): Power {
  return {
    open: () => ({
      keepAlive: () => undefined,
      setTimeout: (seconds) => seconds,
      close: () => undefined,
    }),
    restartMachine: () => wrong('restarted the machine'),
    powerOff: () => wrong('switched the machine off'),
  };
}

/** The cmap keys that make mon poll both resources and wd guard them. */
export const WATCHED_KEYS: readonly (readonly [key: string, value: string])[] = [
  ['resources.watchdog_device', '/dev/watchdog'],
  ['resources.system.memory_used.max', '95'],
  ['resources.system.memory_used.recovery', 'reboot'],
  ['resources.system.load_15min.max', '100'],
  ['resources.system.load_15min.recovery', 'watchdog'],
];
