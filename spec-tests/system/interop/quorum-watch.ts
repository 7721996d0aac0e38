import { spawn, type ChildProcess } from 'node:child_process';
import { eventually } from '../../support/wait.js';
import type { Daemon } from './lab.js';

/** What a node's clients were told, and when it reached this process. */
interface Word {
  readonly at: number;
  readonly quorate: boolean;
}

/** Follows quorum on a host as a client of libquorum does, with Corosync's own tool. */
export class QuorumWatch {
  readonly words: Word[] = [];
  private readonly child: ChildProcess;
  private rest = '';

  constructor(readonly daemon: Daemon) {
    const command = ['stdbuf', '-oL', 'corosync-quorumtool', '-m'];
    this.child = spawn('nsenter', ['-t', `${daemon.pid}`, '-m', '-n', '--uts', ...command], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    this.child.stdout!.on('data', (chunk: Buffer) => this.read(chunk.toString()));
  }

  get quorate(): boolean | undefined {
    return this.words.at(-1)?.quorate;
  }

  /** Resolves when the clients know it. */
  async told(quorate: boolean): Promise<void> {
    const what = `node ${this.daemon.host} to be ${quorate ? 'quorate' : 'not quorate'}`;
    await eventually(what, () => this.quorate === quorate);
  }

  close(): void {
    this.child.kill('SIGKILL');
  }

  private read(text: string): void {
    const lines = (this.rest + text).split('\n');
    this.rest = lines.pop()!;
    for (const line of lines) {
      const word = /^Quorate:\s+(Yes|No)/.exec(line)?.[1];
      if (word !== undefined) this.words.push({ at: performance.now(), quorate: word === 'Yes' });
    }
  }
}
