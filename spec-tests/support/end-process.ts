import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

/** Waits until the process has exited, even if it already has. */
export async function endOf(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
}

export async function endProcess(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  const ended = endOf(child);
  child.kill(signal);
  await ended;
}
