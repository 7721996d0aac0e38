import type { Processes } from '../../../base/processes.js';
import type { ResourceAction } from './agent.js';
import { inspectionOf, type Inspection } from './inspections.js';
import { stepsOf } from './scripts.js';
import type { Step } from './steps.js';
import { unitInspection } from './systemd.js';
import { systemctl } from './unit-state.js';

/** The shell reads this from its input, and then waits for more. The trap runs when the input ends. */
const SCRIPT = `inspect() { [ -z "$CHORALE_INSPECTION" ] || timeout -s KILL "$1" sh -c "$CHORALE_INSPECTION" inspection stopped; }
trap '{ timeout -s KILL "$@" && inspect "$1"; } </dev/null >/dev/null 2>&1 || logger -p daemon.crit -t choraled "failed: $*"' EXIT
echo ready; exec >/dev/null 2>&1
`;

export interface GuardEvents {
  /** The guard is in place, so the resource may start. */
  ready(): void;
  /** The guard has run `stop`, was killed, or could not start. */
  ended(): void;
}

export interface StopGuard {
  /** No event follows. */
  cancel(): void;
}

export function startGuard(processes: Processes, stop: ResourceAction, events: GuardEvents): StopGuard {
  const step =
    stop.agent.kind === 'systemd' ? systemctl(stop.agent.unit, 'stop') : (stepsOf(stop).next().value as Step);
  const { program, arguments: words = [], environment = {} } = step;
  const inspection = stop.agent.kind === 'systemd' ? unitInspection(stop.agent.unit) : inspectionOf(stop);
  const command = {
    program: '/bin/sh',
    arguments: ['-s', '--', `${stop.timeoutMs / 1000}`, program, ...words],
    environment: { ...environment, ...(inspection && { CHORALE_INSPECTION: scriptOf(inspection) }) },
    cleanEnvironment: true,
    directory: '/',
    name: `guard of ${stop.instance}`,
    input: SCRIPT,
    output: true,
    outlives: true,
    ownScope: true,
    holdsInput: true,
    guards: stop.instance,
  };
  let state: 'starting' | 'ready' | 'cancelled' = 'starting';
  const running = processes.start(command, (event) => {
    if (state === 'cancelled') return;
    if (event.kind === 'ended') return events.ended();
    if (state === 'ready' || event.kind !== 'output' || !new TextDecoder().decode(event.bytes).includes('ready'))
      return;
    state = 'ready';
    events.ready();
  });
  return {
    cancel: () => {
      state = 'cancelled';
      running.signal('SIGKILL');
    },
  };
}

/** The inspection's variables go into its text, because the agent shares the guard's environment. */
function scriptOf({ script, variables }: Inspection): string {
  const assignments = Object.entries(variables).map(([name, value]) => `${name}='${value.replaceAll("'", "'\\''")}'`);
  return [...assignments, script].join('\n');
}
