import type { RunningAction } from 'chorale/sdk/agents';
import type { Processes } from 'chorale/sdk/engine';

/** `monitor_link`, which IPaddr2 lacks: reports a problem if the interface that has the address has no carrier. */
export function checkLink(processes: Processes, address: string, done: (problem?: string) => void): RunningAction {
  return query(processes, 'ip', ['-brief', 'address', 'show', 'to', address.split('/')[0]!], (output) => {
    const [, name] = /^([^\s@]+)\S*\s+(?:DOWN|LOWERLAYERDOWN)\s/m.exec(output) ?? [];
    done(name && `the link of ${name} is down: repair it, or set monitor_link="0"`);
  });
}

/** Finds the first file that exists. The daemon must not look itself: a cluster file system blocks until a lost node is fenced. */
export function findFile(processes: Processes, files: readonly string[], done: (file?: string) => void): RunningAction {
  return query(processes, 'ls', ['-d', '--', ...files], (output) => {
    const lines = output.split('\n');
    done(files.find((file) => lines.includes(file)));
  });
}

function query(processes: Processes, program: string, given: string[], done: (output: string) => void): RunningAction {
  const decoder = new TextDecoder();
  let output = '';
  const running = processes.start({ program, arguments: given, output: true, cleanEnvironment: true }, (event) => {
    if (event.kind === 'output') output += decoder.decode(event.bytes, { stream: true });
    if (event.kind === 'ended') done(output);
  });
  return { kill: () => running.signal('SIGKILL') };
}
