import type { RunningAction } from 'chorale/sdk/agents';
import type { Processes } from 'chorale/sdk/engine';
import type { Preparation } from './mappings.js';

export interface Prepared {
  readonly isOk: boolean;
  readonly values: Readonly<Record<string, string>>;
  /** The rest of the output. */
  readonly message: string;
}

export function prepare(
  processes: Processes,
  { script, variables }: Preparation,
  done: (result: Prepared) => void,
): RunningAction {
  const decoder = new TextDecoder();
  let output = '';
  const command = { program: '/bin/sh', arguments: ['-c', script], environment: variables };
  const running = processes.start({ ...command, output: true, cleanEnvironment: true }, (event) => {
    if (event.kind === 'output') output += decoder.decode(event.bytes, { stream: true });
    if (event.kind !== 'ended') return;
    const assignment = /^(\w+)=(.+)$/gm;
    const values = Object.fromEntries([...output.matchAll(assignment)].map(([, name, value]) => [name!, value!]));
    done({ isOk: event.exitCode === 0, values, message: output.replace(assignment, '').trim().replace(/\n+/g, ' ') });
  });
  return { kill: () => running.signal('SIGKILL') };
}
