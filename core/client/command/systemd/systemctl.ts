import { execFile } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { failed } from '../context.js';

/** Whether systemd manages this system. In a chroot it does not, even if /run is mounted there. */
export function isSystemdRunning(): boolean {
  if (!existsSync('/run/systemd/system')) return false;
  try {
    const [own, init] = [statSync('/'), statSync('/proc/1/root/')];
    return own.dev === init.dev && own.ino === init.ino;
  } catch (error) {
    // Only root may look at the root directory of process 1.
    return (error as NodeJS.ErrnoException).code !== 'ENOENT';
  }
}

/** Resolves to the output of `systemctl`. Rejects with a CommandError. */
export function systemctl(...words: string[]): Promise<string> {
  return outputOf('systemctl', ['--no-ask-password', ...words], `systemctl ${words.join(' ')}`);
}

/** The last lines that the daemon has logged since a time in milliseconds. */
export function journalSince(time: number): Promise<string> {
  const words = [
    '--identifier=choraled',
    `--since=@${Math.floor(time / 1000)}`,
    '--lines=10',
    '--output=cat',
    '--quiet',
  ];
  return outputOf('journalctl', words, 'journalctl').catch(() => '');
}

function outputOf(program: string, words: readonly string[], shown: string): Promise<string> {
  return new Promise((resolve, reject) =>
    execFile(program, words, (error, stdout, stderr) => {
      if (error === null) resolve(stdout.trim());
      else reject(failed(`"${shown}" failed: ${stderr.trim() || error.message}`));
    }),
  );
}
