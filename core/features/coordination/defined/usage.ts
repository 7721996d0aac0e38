import type { PluginMetric } from '../../../host/contract/plugin-monitoring.js';
import { own } from '../protocol/defined.js';
import type { DefinedEngine } from './engine.js';
import type { Usage } from './jobs.proto.js';
import type { Outline } from './thread.js';

const KINDS = { changes: 'change', reads: 'read', timers: 'timer', effects: 'effect', migrate: 'migration' } as const;
/** The handlers of one service that have metrics. */
const MAX_MEASURED = 200;

/** Adds up the runs of handlers: in a thread those of one job, and in the engine all. */
export class UsageTable {
  private readonly byName = new Map<string, Usage>();

  /** A name that the code lacks is ignored, because clients choose it. */
  add(code: Outline, usage: Usage): void {
    const { kind, name } = usage;
    if (kind !== 'migrate' && own(code[kind as 'changes'], name) === undefined) return;
    const sum = this.get(kind, name);
    if (sum === undefined) return void this.byName.set(`${kind} ${name}`, usage);
    sum.calls += usage.calls;
    sum.errors += usage.errors;
    sum.micros += usage.micros;
  }

  get(kind: string, name: string): Usage | undefined {
    return this.byName.get(`${kind} ${name}`);
  }

  /** Empties the table. */
  take(): Usage[] {
    const all = [...this.byName.values()];
    this.byName.clear();
    return all;
  }
}

export const USAGE_METRICS = [
  counter(
    'operation_calls_total',
    "Runs of a defined service's handlers on this node, by operation",
    ({ calls }) => calls,
  ),
  counter(
    'operation_errors_total',
    'Those runs that threw, had invalid arguments or exceeded a limit',
    ({ errors }) => errors,
  ),
  counter('operation_seconds_total', 'Elapsed time of those runs', ({ micros }) => micros / 1e6),
];

/** Every handler has a series from the start, so that its first error counts as an increase. */
function counter(name: string, help: string, valueOf: (usage: Usage) => number): PluginMetric<DefinedEngine> {
  const samples = ({ name: service, code, usage }: DefinedEngine) =>
    (Object.keys(KINDS) as (keyof typeof KINDS)[])
      .flatMap((kind) => (kind === 'migrate' ? [kind] : Object.keys(code[kind] ?? {})).map((name) => ({ kind, name })))
      .slice(0, MAX_MEASURED)
      .map(({ kind, name }) => {
        const sum = usage.get(kind, name);
        return [{ service, kind: KINDS[kind], operation: name }, sum === undefined ? 0 : valueOf(sum)] as const;
      });
  return { name, type: 'counter', help, samples };
}
