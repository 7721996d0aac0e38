import { spawn } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import type { Writable } from 'node:stream';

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

/** Removes the demo's files even if the demo is killed. */
export class CleanupProcess {
  private readonly shell: ChildProcessByStdio<Writable, null, null>;
  private readonly ended: Promise<void>;

  constructor(directory: string) {
    this.shell = spawn('/bin/sh', ['-c', SCRIPT, 'chorale-demo', directory], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    this.shell.stdin.on('error', () => undefined);
    this.ended = new Promise((resolve) => {
      this.shell.on('error', () => resolve());
      this.shell.on('close', () => resolve());
    });
  }

  /** Call it after the nodes have exited. */
  finish(): Promise<void> {
    this.shell.stdin.end();
    return this.ended;
  }
}
