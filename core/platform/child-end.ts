import type { ChildProcess } from 'node:child_process';

/** Whether the child has exited, and its output and messages have arrived. They can come after its exit code, in any order. */
export function hasEnded(child: ChildProcess): boolean {
  const hasExited = child.exitCode !== null || child.signalCode !== null;
  return hasExited && !child.connected && [child.stdout, child.stderr].every((stream) => stream?.closed ?? true);
}

/** Waits for `hasEnded`. Unlike the event `close`, this also works afterwards, and after `child.disconnect()`. */
export function endOf(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => void (hasEnded(child) && resolve());
    for (const event of ['exit', 'disconnect', 'close']) child.once(event, check);
    for (const stream of [child.stdout, child.stderr]) stream?.once('close', check);
    check();
  });
}
