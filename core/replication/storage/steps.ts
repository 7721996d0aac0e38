import type { DiskRequest, DiskResult, ServiceDisk } from '../../base/service-disk.js';

/**
 * A procedure that yields disk requests and gets their results. Unlike an async function, it continues within the engine's callback,
 * where errors are isolated and the flight recorder sees it.
 */
export type Steps<T = void> = Generator<DiskRequest, T, DiskResult>;

export function runSteps<T>(disk: ServiceDisk, steps: Steps<T>, done: (value: T) => void): void {
  const advance = (result: DiskResult): void => {
    const step = steps.next(result);
    if (step.done === true) done(step.value);
    else disk.submit(step.value, advance);
  };
  advance({});
}
