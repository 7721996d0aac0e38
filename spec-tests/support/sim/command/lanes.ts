import { fork, type ChildProcess } from 'node:child_process';
import { limitCpu } from './cpu-limit.js';
import type { SeedOrder, SeedReport } from './worker.js';
import type { FailoverKind } from '../failover.js';

/** A run that takes more CPU time than this hangs: the longest ones take a few seconds. */
const HANGS_SECONDS = 120;
/** Each lane has one CPU, which V8's GC threads would take from the other lanes. These flags give a tenth more seeds in the same time. */
const COLLECTOR_FLAGS = ['--single-threaded-gc', '--min-semi-space-size=16', '--max-semi-space-size=32'];
const WORKER = new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js', import.meta.url);

/** The seeds to run. */
export interface HuntOptions {
  readonly from: number;
  /** The number of seeds; Infinity for as many as the time allows. */
  readonly seeds: number;
  /** See PlanOptions. */
  readonly failover?: FailoverKind | undefined;
  /** Processes at a time. */
  readonly jobs: number;
  /** No more seeds are started once it returns true. */
  readonly isOver: () => boolean;
  readonly onReport: (report: SeedReport) => void;
}

/** Runs seeds in several processes; resolves when all that began have ended. */
export async function hunt(options: HuntOptions): Promise<void> {
  const { from, seeds, failover, jobs, isOver, onReport } = options;
  let next = 0;
  const work = async (): Promise<void> => {
    const lane = new Lane();
    try {
      while (next < seeds && !isOver()) onReport(await lane.run({ seed: from + next++, failover }));
    } finally {
      lane.stop();
    }
  };
  await Promise.all(Array.from({ length: Math.min(jobs, seeds) }, work));
}

/** A process that runs seeds. One that dies or hangs in a run is replaced, and the run reported as broken. */
class Lane {
  private child: ChildProcess | undefined;

  run(order: SeedOrder): Promise<SeedReport> {
    const child = (this.child ??= fork(WORKER, { execArgv: [...process.execArgv, ...COLLECTOR_FLAGS] }));
    return new Promise((resolve) => {
      const finish = (report: SeedReport): void => {
        endWatch();
        child.removeAllListeners();
        resolve(report);
      };
      const broken = (text: string): void => {
        this.stop();
        finish({ seed: order.seed, digest: '-', violations: [{ property: 'a run ends', text, at: 0 }] });
      };
      const endWatch = limitCpu(child.pid!, HANGS_SECONDS, broken);
      child.once('message', (report) => finish(report as SeedReport));
      child.once('close', (code, signal) => broken(`the process that ran it ended with ${signal ?? code}`));
      child.once('error', (error) => broken(`the process that ran it failed: ${error.message}`));
      child.send(order);
    });
  }

  stop(): void {
    this.child?.removeAllListeners();
    this.child?.kill('SIGKILL');
    this.child = undefined;
  }
}
