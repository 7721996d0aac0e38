import type { RunningAction } from 'chorale/sdk/agents';
import type { Processes } from 'chorale/sdk/engine';

/** `monitor_link`, which IPaddr2 lacks: reports a problem if the interface that has the address has no carrier. */
export function checkLink(processes: Processes, address: string, done: (problem?: string) => void): RunningAction {
  const decoder = new TextDecoder();
  let output = '';
  const query = ['-brief', 'address', 'show', 'to', address.split('/')[0]!];
  const command = { program: 'ip', arguments: query, output: true, cleanEnvironment: true };
  const running = processes.start(command, (event) => {
    if (event.kind === 'output') output += decoder.decode(event.bytes, { stream: true });
    if (event.kind !== 'ended') return;
    const [, name] = /^([^\s@]+)\S*\s+(?:DOWN|LOWERLAYERDOWN)\s/m.exec(output) ?? [];
    done(name && `the link of ${name} is down: repair it, or set monitor_link="0"`);
  });
  return { kill: () => running.signal('SIGKILL') };
}
