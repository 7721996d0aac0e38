import type { Clock, Logger, Timer } from 'chorale/sdk/engine';
import type { HeuristicSettings } from '../heuristic-settings.js';
import type { Score } from './contracts.js';

/** Runs a shell command, and reports whether it succeeded. */
export type RunProgram = (program: string, done: (isGood: boolean) => void) => void;

/** Runs this node's heuristics periodically, and sums their scores. */
export class Heuristics {
  private readonly heuristics: readonly Heuristic[];

  constructor(settings: readonly HeuristicSettings[], clock: Clock, run: RunProgram, log: Logger) {
    this.heuristics = settings.map((one) => new Heuristic(one, clock, run, log));
  }

  /** Without heuristics a node has the full score. */
  get score(): Score {
    if (this.heuristics.length === 0) return { score: 1, max: 1 };
    const sum = (list: readonly Heuristic[]): number => list.reduce((all, { settings }) => all + settings.score, 0);
    const good = this.heuristics.filter(({ isGood }) => isGood);
    return { score: sum(good), max: sum(this.heuristics), doubtful: sum(good.filter(({ misses }) => misses > 0)) };
  }

  /** The programs of the heuristics that have failed. */
  get failing(): string[] {
    return this.heuristics.filter(({ isGood }) => isGood === false).map(({ settings }) => settings.program);
  }

  start(): void {
    for (const one of this.heuristics) one.start();
  }

  stop(): void {
    for (const one of this.heuristics) one.stop();
  }
}

/** One heuristic. Its runs never overlap, however long they take. */
class Heuristic {
  /** Undefined until it has passed or failed. */
  isGood: boolean | undefined;
  misses = 0;
  private isLate = false;
  private isStopped = false;
  private began = 0;
  private readonly next: Timer;
  private readonly late: Timer;

  constructor(
    readonly settings: HeuristicSettings,
    private readonly clock: Clock,
    private readonly run: RunProgram,
    private readonly log: Logger,
  ) {
    this.next = clock.timer(() => this.start());
    this.late = clock.timer(() => {
      this.isLate = true;
      this.found(false, `it has run for ${settings.longestMs / 1000} s`);
    });
  }

  start(): void {
    const { program, longestMs } = this.settings;
    this.began = this.clock.now();
    this.isLate = false;
    this.late.start(longestMs);
    this.run(program, (isGood) => this.ended(isGood && !this.isLate));
  }

  stop(): void {
    this.isStopped = true;
    this.next.stop();
    this.late.stop();
  }

  private ended(isGood: boolean): void {
    if (this.isStopped) return;
    this.late.stop();
    this.misses = isGood ? 0 : this.misses + 1;
    if (isGood) this.found(true, 'passed');
    else if (this.misses >= this.settings.tko) this.found(false, `it failed ${this.misses} times`);
    this.next.start(Math.max(0, this.began + this.settings.intervalMs - this.clock.now()));
  }

  private found(isGood: boolean, why: string): void {
    if (isGood === this.isGood) return;
    this.isGood = isGood;
    this.log.log(isGood ? 'notice' : 'warning', `heuristic "${this.settings.program}": ${why}`);
  }
}
