import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { ProcessCommand, ProcessEnd, ProcessEvent, Processes, RunningProcess } from '../../base/processes.js';
import { OutputLines } from './output-lines.js';
import { doubtOf, type ProgramDoubt } from './program-doubt.js';

/** A program and the commands that control it. A command is an executable with its arguments; an empty one is not run. */
export interface SupervisedProgram {
  /** Unique in its plugin. The program's output is logged under it. */
  readonly name: string;
  /** Runs in the foreground. If it is empty, `startCommand` exits with 0, and the processes that it leaves are the program. */
  readonly command: readonly string[];
  readonly startCommand: readonly string[];
  /** If it is empty, the program gets SIGTERM. */
  readonly stopCommand: readonly string[];
  readonly cleanupCommand: readonly string[];
  readonly startTimeoutMs: number;
  readonly stopTimeoutMs: number;
  readonly cleanupTimeoutMs: number;
  /** The caller learns by other means that the program is ready, so `start` reports only failure or timeout. */
  readonly reportsReady: boolean;
  /** For all of the commands. They inherit no variable of the daemon but PATH. */
  readonly options: Pick<ProcessCommand, 'environment' | 'directory' | 'user' | 'openFiles'>;
}

/** Gets the outcome of an action, once. It returns false if the caller no longer waits for that action. */
export type ActionDone = (ok: boolean, cause?: string) => boolean;

/** The least time that the process helper gets to start or kill a program. It may have to start first, or be busy with others. */
const HELPER_TIMEOUT_MS = 10_000;

interface Deadline {
  /** Reports the outcome, unless that has been done. */
  readonly finish: ActionDone;
  /** Starts the action's own timeout. `expired` replaces the failure that is reported after it. */
  readonly begin: (expired?: (cause: string) => void) => void;
  /** Waits for the process helper instead. */
  readonly suspend: () => void;
}

interface Run {
  readonly program: SupervisedProgram;
  /** The process of `command` or `startCommand`, while it runs. */
  main: RunningProcess | undefined;
  readonly ends: (() => void)[];
  /** Of the processes that `startCommand` has left. */
  following?: { stop(): void } | undefined;
}

/** Starts, stops and cleans up the programs of one node, with timeouts. Use it behind a `QuorumGate`. */
export class ProgramSupervisor {
  /** @internal Called when a program in the background may not be running, and without a doubt when it runs again. */
  onDoubt: (name: string, runId: number, doubt: ProgramDoubt | undefined) => void = () => undefined;
  private readonly runs = new Map<string, Run>();
  /** Programs that may have processes, each with the number of the last command started for it. */
  private readonly started = new Map<string, number>();
  private starts = 0;

  constructor(
    private readonly processes: Processes,
    private readonly clock: Clock,
    private readonly log: Logger,
    /** Called when a program that had started exits unexpectedly, with the `runId` of its start. */
    private readonly exited: (name: string, runId: number, cause: string) => void,
  ) {}

  /** Starts a program, and tells `done` whether that succeeded within its timeout. `runId` comes back with its exit. */
  start(program: SupervisedProgram, runId: number, done: ActionDone): void {
    const { name, reportsReady } = program;
    const isForeground = program.command.length > 0;
    const run: Run = { program, main: undefined, ends: [] };
    this.runs.get(name)?.following?.stop();
    this.runs.delete(name);
    this.runs.set(name, run);
    const { finish, begin } = this.within(program.startTimeoutMs, done);
    const words = isForeground ? program.command : program.startCommand;
    if (words.length === 0) return begin();
    const listener = (event: ProcessEvent): void => {
      if (event.kind === 'started') begin();
      if (event.kind === 'started' && isForeground && !reportsReady) finish(true);
      if (event.kind !== 'ended') return;
      run.main = undefined;
      // The exit is expected if the program is being stopped or killed.
      const isExpected = run.ends.length > 0 || this.runs.get(name) !== run;
      for (const end of run.ends.splice(0)) end();
      const isStarted = !isForeground && event.exitCode === 0;
      if (isStarted && !isExpected && !reportsReady) this.follow(run, runId);
      if (isStarted && !reportsReady) finish(true);
      if (isStarted) return;
      const wasStarting = finish(false, processEndText(event));
      if (!wasStarting && !isExpected) this.exited(name, runId, `its program ${processEndText(event)}`);
    };
    run.main = this.spawn(program, words, listener);
  }

  private follow(run: Run, runId: number): void {
    const { name, startCommand } = run.program;
    run.following = this.processes.follow?.({ name, startCommand }, (state) => {
      if (state.kind !== 'dead') return this.onDoubt(name, runId, doubtOf(state, false));
      run.following?.stop();
      this.exited(name, runId, state.text);
    });
  }

  /** Stops a program gracefully, then kills the processes that it has left. */
  stop(program: SupervisedProgram, done: ActionDone): void {
    const { stopCommand, stopTimeoutMs } = program;
    const { finish, begin, suspend } = this.within(stopTimeoutMs, done);
    const isGone = (): void =>
      this.whenEnded(program, () => {
        suspend();
        this.end(program.name, finish);
      });
    // From now on its exit is no failure, even before the stop command has ended.
    this.whenEnded(program, () => undefined);
    if (stopCommand.length === 0) {
      begin();
      this.runs.get(program.name)?.main?.signal('SIGTERM');
      isGone();
      return;
    }
    this.spawn(program, stopCommand, (event) => {
      if (event.kind === 'started') begin();
      if (event.kind !== 'ended') return;
      if (event.exitCode === 0) isGone();
      else finish(false, `${stopCommand[0]} ${processEndText(event)}`);
    });
  }

  /** Waits for a program that was asked to exit by other means, and kills it after its stop timeout. */
  awaitExit(program: SupervisedProgram, done: ActionDone): void {
    const { finish, begin } = this.within(program.stopTimeoutMs, () => {
      this.kill(program.name, done);
      return true;
    });
    begin();
    this.whenEnded(program, () => finish(true));
  }

  /**
   * Kills all processes of a program, then runs its cleanup command. `isPrecaution`: the program has not run, so a command that fails for
   * lack of a pid file is no error, and one that times out is only killed.
   */
  cleanup(program: SupervisedProgram, isPrecaution: boolean, done: ActionDone): void {
    const { cleanupCommand, cleanupTimeoutMs } = program;
    const { finish, begin, suspend } = this.within(cleanupTimeoutMs, done);
    const ignore = (outcome: string): void =>
      this.log.log('notice', `the precautionary cleanup of ${program.name} is ignored: ${outcome}`);
    let hasTimedOut = false;
    const abort = (cause: string): void => {
      hasTimedOut = true;
      ignore(cause);
      suspend();
      this.end(program.name, finish);
    };
    let isDenied = false;
    this.kill(program.name, (isGone, reason) => {
      isDenied ||= !isGone;
      if (isDenied || cleanupCommand.length === 0) return void finish(!isDenied, reason);
      this.spawn(program, cleanupCommand, (event) => {
        if (event.kind === 'started') begin(isPrecaution ? abort : undefined);
        if (event.kind !== 'ended' || hasTimedOut) return;
        const outcome = `${cleanupCommand[0]} ${processEndText(event)}`;
        if (isPrecaution && event.exitCode !== 0) ignore(outcome);
        finish(event.exitCode === 0 || isPrecaution, outcome);
      });
    });
  }

  /** Calls `then` when the main process has exited; at once if there is none. No later exit is a failure. */
  private whenEnded(program: SupervisedProgram, then: () => void): void {
    const run = this.runs.get(program.name);
    run?.following?.stop();
    if (run?.main === undefined) then();
    else run.ends.push(then);
  }

  /** Stops all programs gracefully, in reverse order of their starts. One whose stop fails or times out is cleaned up. */
  stopAll(done: () => void): void {
    const runs = [...this.runs.values()];
    const isAlive = (run: Run): boolean =>
      this.runs.get(run.program.name) === run && this.started.has(run.program.name);
    const next = (): boolean => {
      let run = runs.pop();
      while (run !== undefined && !isAlive(run)) run = runs.pop();
      if (run === undefined) done();
      else stop(run);
      return true;
    };
    const stop = (run: Run): void => {
      this.stop(run.program, (ok, cause = '') => {
        if (ok || !isAlive(run)) return next();
        this.log.log('warning', `${run.program.name} is killed, because its stop has failed: ${cause}`);
        this.cleanup(run.program, false, next);
        return true;
      });
    };
    next();
  }

  /** The time that `stopAll` may need, for the engine's `stopTimeoutMs`. */
  get stopTimeoutMs(): number {
    const programs = [...this.runs.values()].map(({ program }) => program);
    return programs.reduce((sum, one) => sum + one.stopTimeoutMs + one.cleanupTimeoutMs, HELPER_TIMEOUT_MS);
  }

  /** Kills all programs. A process that cannot be killed delays `gone` for as long as it runs. */
  killAll(gone: () => void): void {
    const names = [...new Set([...this.runs.keys(), ...this.started.keys()])];
    const runs = [...this.runs.values()];
    let left = names.length;
    if (left === 0) gone();
    this.runs.clear();
    for (const { following } of runs) following?.stop();
    for (const { main } of runs) main?.signal('SIGKILL');
    for (const name of names) {
      this.end(name, (isGone, reason) => {
        if (!isGone) this.log.log('error', `${name} still runs: ${reason}. Kill it by hand`);
        else if (--left === 0) gone();
      });
    }
  }

  private kill(name: string, done: (isGone: boolean, reason?: string) => void): void {
    const run = this.runs.get(name);
    this.runs.delete(name);
    run?.following?.stop();
    run?.main?.signal('SIGKILL');
    this.end(name, done);
  }

  /** After a failure, `done` is called again if the processes exit after all. */
  private end(name: string, done: (isGone: boolean, reason?: string) => void): void {
    const last = this.started.get(name);
    const ended = (): void => {
      if (this.started.get(name) === last) this.started.delete(name);
      done(true);
    };
    this.processes.end(name, ended, (reason) => done(false, reason));
  }

  private spawn(
    { name, options }: SupervisedProgram,
    [executable, ...words]: readonly string[],
    listener: (event: ProcessEvent) => void,
  ): RunningProcess {
    const lines = new OutputLines((line) => this.log.log('info', `${name}: ${line}`));
    const command: ProcessCommand = {
      ...options,
      program: executable!,
      arguments: words,
      cleanEnvironment: true,
      name,
      output: true,
      outputAfterEnd: true,
    };
    this.started.set(name, ++this.starts);
    return this.processes.start(command, (event) => {
      if (event.kind === 'output') lines.take(event.bytes);
      if (event.kind === 'ended') lines.end();
      listener(event);
    });
  }

  /** Wraps `done` so that it is called once, and with a failure `limit` milliseconds after `begin`. */
  private within(limit: number, done: ActionDone): Deadline {
    let isOver = false;
    const finish: ActionDone = (ok, cause) => {
      if (isOver) return false;
      isOver = true;
      timer.stop();
      return done(ok, ok ? undefined : cause);
    };
    let expire: () => void;
    const timer = this.clock.timer(() => expire());
    const wait = (delayMs: number, expired = (cause: string): void => void finish(false, cause)): void => {
      expire = () => expired(`it took more than ${delayMs} ms`);
      if (!isOver) timer.start(delayMs);
    };
    const suspend = (): void => wait(Math.max(limit, HELPER_TIMEOUT_MS));
    suspend();
    return { finish, begin: (expired) => wait(limit, expired), suspend };
  }
}

/** The way in which a process has ended, to follow its name in a message. */
export function processEndText({ exitCode, signal, failure }: ProcessEnd): string {
  if (failure !== undefined) return `could not be started: ${failure}`;
  return signal === undefined ? `exited with code ${exitCode}` : `was killed by ${signal}`;
}
