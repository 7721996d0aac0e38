import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Daemon, Lab } from '../../../system/interop/lab.js';
import { execFileSync } from '../../../support/commands.js';

const SOURCE = fileURLToPath(new URL('paced-member.c', import.meta.url));

export function compileMember(lab: Lab): void {
  execFileSync('cc', ['-O2', '-Wall', '-Werror', '-o', lab.file('paced-member'), SOURCE, '-lcpg']);
}

/** See paced-member.c. */
export class Member {
  readonly child: ChildProcessWithoutNullStreams;
  counts:
    | { readonly sent: number; readonly received: number; readonly refused: number; readonly longestMs: number }
    | undefined;
  errors = '';

  constructor(daemon: Daemon, mode: 'read' | 'flood' | 'answer' | 'write' | 'state', pauseUs: number, bytes = 8000) {
    const command = [daemon.lab.file('paced-member'), 'news', `${pauseUs}`, `${bytes}`, mode];
    this.child = spawn('nsenter', ['-t', `${daemon.pid}`, '-m', '-n', ...command]);
    // libcpg reports there each retry of a fragment.
    createInterface(this.child.stderr).on('line', (line) => (this.errors += line.startsWith('sleep.') ? '' : line));
    createInterface(this.child.stdout).on('line', (line) => {
      const [sent = 0, received = 0, refused = 0, longestMs = 0] = line.split(' ').map(Number);
      this.counts = { sent, received, refused, longestMs };
    });
  }
}
