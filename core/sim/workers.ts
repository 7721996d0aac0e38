import type { Clock } from '../base/clock.js';
import { runTask } from '../base/workers.js';
import type { Workers } from '../base/workers.js';
import type { CapabilityUser } from '../host/capabilities.js';

/** The capability `workers` of a simulated node: each task takes a millisecond of virtual time. */
export function simulatedWorkers(clock: Clock, user: CapabilityUser): Workers {
  return {
    run: (task, input, done) => clock.timer(() => user.run('a task', () => done(runTask(task, input)))).start(1),
  };
}
