import type { Condition } from '../../../../base/conditions.js';
import { duration } from '../../../../base/duration.js';
import { first } from '../../../../base/first.js';
import { printable } from '../../../../base/printable.js';
import type { PluginList, PluginMetric } from '../../../../host/contract/plugin-monitoring.js';
import type { SessionEngine } from '../../../../replication/sessions/session-engine.js';
import { QUEUES } from './conditions.js';
import { JobState, type JobTable } from './job-table.js';
import { QueuePart } from './queue-part.js';

const tableOf = (engine: SessionEngine): JobTable => engine.part(QueuePart).host.state;

const DELAYED_MS = 5 * 60_000;

export function* queueConditions(engine: SessionEngine): Iterable<Condition> {
  const { failedJobs } = tableOf(engine);
  const { oldestMs } = engine.part(QueuePart).ages;
  if (failedJobs > 0) yield QUEUES.raise('jobs-failed', { jobs: failedJobs === 1 ? '1 job' : `${failedJobs} jobs` });
  if (oldestMs > DELAYED_MS) yield QUEUES.raise('jobs-delayed', { time: duration(oldestMs) });
}

/** The queues for `chorale list` and the web page. */
export const queueList: PluginList<SessionEngine> = {
  name: 'queues',
  title: 'Work queues',
  columns: ['Name', 'Ready', 'Delayed', 'Active', 'Failed', 'Idle workers'],
  size: (engine) => tableOf(engine).queues.size,
  *entries(engine) {
    for (const [name, { jobs, idle }] of tableOf(engine).queues) {
      yield [printable(name), () => [...jobs.map(({ size }) => size), idle.size]];
    }
  },
};

/** Programs choose the names of queues, so the number of series has a limit. */
const MAX_MEASURED_QUEUES = 100;

export const jobsMetric: PluginMetric<SessionEngine> = {
  name: 'jobs',
  type: 'gauge',
  help: `Jobs by work queue and state, for at most ${MAX_MEASURED_QUEUES} queues`,
  samples: (engine) =>
    first(tableOf(engine).queues, MAX_MEASURED_QUEUES).flatMap(([name, queue]) =>
      Object.entries(JobState).map(
        ([state, value]) => [{ queue: printable(name), state: state.toLowerCase() }, queue.in(value).size] as const,
      ),
    ),
};
