import type { Plugin } from './plugin.js';
import type { ServiceHostDependencies } from './service-host.js';

/** Work that takes this fraction of the token timeout is logged. */
const WARN_FRACTION = 0.25;

/** Runs and times `work`, which `what` names in the log. */
export type WorkWatch = <T>(what: string, work: () => T) => T;

/**
 * Logs the service that blocks the event loop. The token waits meanwhile. After a token timeout the ring is re-formed and all services
 * synchronize again, so a service that synchronizes slowly can keep the ring from ever stabilizing.
 */
export function workWatch(plugin: Plugin, { stopwatch, ring, loggerOf }: ServiceHostDependencies): WorkWatch {
  // Nothing is measured on virtual time.
  if (stopwatch === undefined) return (_what, work) => work();
  const service = `service ${plugin.service.name}`;
  return (what, work) => {
    const begun = stopwatch();
    try {
      return work();
    } finally {
      const { passedMs, workedMs } = stopwatch();
      const ms = passedMs - begun.passedMs;
      if (ms >= ring.failureTimeoutMs * WARN_FRACTION)
        loggerOf('MAIN').log(
          'warning',
          `${service} blocked the event loop for ${Math.round(ms)} ms in ${what} (${Math.round(workedMs - begun.workedMs)} ms of CPU time). ` +
            `The token times out after ${ring.failureTimeoutMs} ms: the ring is then re-formed, possibly repeatedly. Increase totem.token on all nodes, ` +
            `reduce the state of ${service}, and report it to the author of plugin ${plugin.name} ${plugin.version}`,
        );
    }
  };
}
