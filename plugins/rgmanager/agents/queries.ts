import type { RunningAction } from 'chorale/sdk/agents';
import type { ProcessCommand, Processes } from 'chorale/sdk/engine';
import type { Preparation } from './mappings.js';

export interface Prepared {
  readonly isOk: boolean;
  readonly values: Readonly<Record<string, string>>;
  /** The rest of the output. */
  readonly message: string;
}

/** `monitor_link`, which IPaddr2 lacks: reports a problem if the interface that has the address has no carrier. */
export function checkLink(processes: Processes, address: string, done: (problem?: string) => void): RunningAction {
  const command = { program: 'ip', arguments: ['-brief', 'address', 'show', 'to', address.split('/')[0]!] };
  return query(processes, command, (output) => {
    const [, name] = /^([^\s@]+)\S*\s+(?:DOWN|LOWERLAYERDOWN)\s/m.exec(output) ?? [];
    done(name && `the link of ${name} is down: repair it, or set monitor_link="0"`);
  });
}

export function prepare(
  processes: Processes,
  { script, variables }: Preparation,
  done: (result: Prepared) => void,
): RunningAction {
  return query(processes, { program: '/bin/sh', arguments: ['-c', script], environment: variables }, (output, isOk) => {
    const assignment = /^(\w+)=(.+)$/gm;
    const values = Object.fromEntries([...output.matchAll(assignment)].map(([, name, value]) => [name!, value!]));
    done({ isOk, values, message: output.replace(assignment, '').trim().replace(/\n+/g, ' ') });
  });
}

function query(
  processes: Processes,
  command: ProcessCommand,
  done: (output: string, isOk: boolean) => void,
): RunningAction {
  const decoder = new TextDecoder();
  let output = '';
  const running = processes.start({ ...command, output: true, cleanEnvironment: true }, (event) => {
    if (event.kind === 'output') output += decoder.decode(event.bytes, { stream: true });
    if (event.kind === 'ended') done(output, event.exitCode === 0);
  });
  return { kill: () => running.signal('SIGKILL') };
}
