import { spawn, type ChildProcess } from 'node:child_process';
import type { ProcessControl } from 'chorale/sdk/cli';
import type { RunProgram } from '../index.js';

/** Runs heuristics. They get normal scheduling priority, whatever this process has, and do not outlive it. */
export class HeuristicPrograms {
  private readonly running = new Set<ChildProcess>();

  constructor(private readonly native: Pick<ProcessControl, 'setChildrenOrdinary'>) {}

  readonly run: RunProgram = (program, done) => {
    this.native.setChildrenOrdinary(true);
    const child = spawn('/bin/sh', ['-c', program], { stdio: 'ignore', detached: true });
    this.native.setChildrenOrdinary(false);
    this.running.add(child);
    const ended = (isGood: boolean): void => {
      if (this.running.delete(child)) done(isGood);
    };
    child.once('close', (code) => ended(code === 0));
    child.once('error', () => ended(false));
  };

  /** Kills the running heuristics and their process groups. */
  end(): void {
    for (const { pid } of this.running) if (pid !== undefined) process.kill(-pid, 'SIGKILL');
    this.running.clear();
  }
}
