import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Waits until the demo has exited, then up to 10 s for its nodes (they exit when their standard input closes, and remove their pid
 * files), and then removes the directory.
 */
const SCRIPT = [
  'cat >/dev/null',
  'n=0',
  'while [ $n -lt 100 ] && ls "$1"/run/*.pid >/dev/null 2>&1; do sleep 0.1; n=$((n+1)); done',
  'rm -rf "$1"',
].join('\n');

/** Removes the demo's files even if the demo is killed. Call the function returned after the nodes have exited. */
export function startCleanup(directory: string): () => Promise<unknown> {
  const shell = spawn('/bin/sh', ['-c', SCRIPT, 'chorale-demo', directory], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  shell.stdin.on('error', () => undefined);
  const ended = once(shell, 'close').catch(() => undefined);
  return () => {
    shell.stdin.end();
    return ended;
  };
}
