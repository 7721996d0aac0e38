import type { Clock } from '../../base/clock.js';
import { nodeClock } from '../../platform/node-clock.js';
import { NODE } from '../../client/protocol/node-conditions.js';
import { LOW_DISK_BYTES, diskSpace, type DiskSpace } from '../node-report.js';
import { dependencies } from './dependencies.js';
import { definePart, type Part } from './part.js';

const POLL_MS = 15_000;

/** An idle node writes nothing, and would otherwise learn of its full disk only when it has to take work over. */
export const diskSpacePart = definePart('disk space', {
  uses: { options: dependencies.options },
  create: (daemon, { options }): Part => {
    if (options.disk !== undefined) return {};
    const { stateDir } = daemon.config.system;
    return watchDiskSpace(() => diskSpace(stateDir), nodeClock);
  },
});

export function watchDiskSpace(measure: () => Promise<DiskSpace>, clock: Clock) {
  let last: DiskSpace | undefined;
  let isStopped = false;
  const timer = clock.timer(() => void poll());
  const poll = async (): Promise<void> => {
    last = await measure();
    if (!isStopped) timer.start(POLL_MS);
  };
  return {
    start: () => void poll(),
    conditions: () => {
      // A directory that cannot be written has its own warning.
      if (last === undefined || last.failure !== undefined || last.freeBytes >= LOW_DISK_BYTES) return [];
      return [NODE.raise('state-directory-low', { mebibytes: Math.floor(last.freeBytes / 2 ** 20) })];
    },
    stop: () => {
      isStopped = true;
      timer.stop();
    },
  } satisfies Part;
}
