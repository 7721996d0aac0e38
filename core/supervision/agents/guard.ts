import type { Processes } from '../../base/processes.js';
import type { ResourceAction } from './agent.js';
import { stepsOf } from './scripts.js';
import type { Step } from './steps.js';

/** The shell reads this from its input, and then waits for more. The trap runs when the input ends. */
const SCRIPT = `trap 'timeout -s KILL "$@" </dev/null >/dev/null 2>&1 || logger -p daemon.crit -t choraled "failed: $*"' EXIT
echo ready; exec >/dev/null 2>&1
`;

export interface GuardEvents {
  ready(): void;
  /** The guard has run `stop`, was killed, or could not start. */
  ended(): void;
}

export interface StopGuard {
  /** No event follows. */
  cancel(): void;
}

export function startGuard(processes: Processes, stop: ResourceAction, events: GuardEvents): StopGuard {
  const { program, arguments: words = [], environment = {} } = stepsOf(stop).next().value as Step;
  const command = {
    program: '/bin/sh',
    arguments: ['-s', '--', `${stop.timeoutMs / 1000}`, program, ...words],
    environment,
    cleanEnvironment: true,
    directory: '/',
    name: `guard of ${stop.instance}`,
    input: SCRIPT,
    output: true,
    outlives: true,
    ownScope: true,
    holdsInput: true,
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
