import type { PluginMetric } from '../../../host/contract/plugin-monitoring.js';
import { Invocation } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';

/** The status is computed in one turn, so it looks at only so many waiting timers of an effect. */
const MAX_VISITED = 200;

export const TIMER_METRICS: readonly PluginMetric<DefinedEngine>[] = [
  {
    name: 'timers',
    type: 'gauge',
    help: 'The timers and effects that have not failed, that will be tried again, and that were set aside',
    samples({ name: service, current: { timers } }) {
      const [retrying, failed] = [timers.retried.size, timers.failedCount];
      const counts = { pending: timers.size - retrying - failed, retrying, failed };
      return Object.entries(counts).map(([state, count]) => [{ service, state }, count] as const);
    },
  },
  {
    name: 'effects',
    type: 'gauge',
    help: 'The effects that wait for a run, and those that run on any node',
    samples({ name: service, current, effectRuns: { places } }) {
      let due = 0;
      for (const keys of current.dueEffects.values())
        due += keys.size - [...places.keys()].filter((key) => keys.has(key)).length;
      return Object.entries({ due, running: places.size }).map(
        ([state, count]) => [{ service, state }, count] as const,
      );
    },
  },
  {
    name: 'effect_delay_seconds',
    type: 'gauge',
    help: 'The longest time for which a due effect has waited for its first run',
    samples: (engine) => [[{ service: engine.name }, effectDelayMs(engine) / 1000]],
  },
];

/** A queue has its timers in the order of their expiry, so its first one that has never run has waited longest. */
export function effectDelayMs(engine: DefinedEngine): number {
  const { keys, header, dueEffects } = engine.current;
  const { places } = engine.effectRuns;
  let longest = 0;
  for (const queue of dueEffects.values()) {
    let visited = 0;
    for (const key of queue) {
      if (places.has(key)) continue;
      const { startedAt, delayMs, history } = Invocation.view(keys.get(key)!.value);
      const isNew = startedAt !== undefined && history === undefined;
      if (isNew) longest = Math.max(longest, engine.timeAfter(header.time) - startedAt - delayMs);
      if (isNew || ++visited >= MAX_VISITED) break;
    }
  }
  return longest;
}
