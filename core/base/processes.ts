/** A program to run on the node's machine. */
export interface ProcessCommand {
  /** A path, or a name that is looked up in the daemon's PATH. */
  readonly program: string;
  /** @internal `program` is a command of the daemon's own package. It runs with the daemon's Node.js, in its working directory. */
  readonly isOwn?: boolean;
  readonly arguments?: readonly string[];
  /** Variables besides the daemon's own, and `CHORALE_SOCKET`, by which client libraries find this node. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The program inherits none of the daemon's variables but PATH. */
  readonly cleanEnvironment?: boolean;
  readonly directory?: string;
  /** The program's whole standard input. Unlike arguments and variables, other users cannot see it. */
  readonly input?: string;
  /** Ids to run with, or a user's name; missing: the daemon's. It gets that user's groups, HOME, USER and LOGNAME. */
  readonly user?: { readonly uid: number; readonly gid: number } | string;
  /** The limit of open files; missing: the daemon's. */
  readonly openFiles?: number;
  /** The name by which `end` finds the process and its descendants. Several processes may share one. */
  readonly name?: string;
  /**
   * Reports the program's output, up to 1 MiB per second; of the excess only the size. Otherwise the output is discarded, and the
   * program may leave behind descendants that keep writing.
   */
  readonly output?: boolean;
  /**
   * With `output`: texts that are masked in it before it is reported or recorded. The first 256 KiB are then reported in one event,
   * just before `ended`, and the rest is discarded.
   */
  readonly secrets?: readonly string[];
  /** With `output`: what its descendants print after it has ended is reported too, after `ended`. */
  readonly outputAfterEnd?: boolean;
  /** The program keeps running, unobserved, after the engine stops. Missing: it is killed then, with its descendants. */
  readonly outlives?: boolean;
  /**
   * With `outlives`: the program's descendants survive only after it has exited with 0, or with OCF's 190 (degraded). Otherwise `end`
   * and the engine's stop kill them all, detached ones too, so that none completes the work later. If a signal ends the program, they
   * are killed before that is reported; the report waits 1.5 s for one that does not exit.
   */
  readonly abortOnStop?: boolean;
  /**
   * With `outlives`: if the daemon is a systemd service of root, the program gets a scope of its own. systemd otherwise kills it, and
   * its descendants, when the daemon ends.
   */
  readonly ownScope?: boolean;
  /**
   * With `outlives` and `input`: its standard input stays open, and ends at the moment when the program would otherwise be killed.
   * The program can then clean up after a daemon that has died or lost its lease.
   */
  readonly holdsInput?: boolean;
  /** With `holdsInput`: the input ends only after the programs that start later under this name have been killed, with their descendants. */
  readonly guards?: string;
}

export type ProcessEvent =
  | { readonly kind: 'started'; readonly pid: number }
  | { readonly kind: 'output'; readonly bytes: Uint8Array }
  /** The last event, except with `outputAfterEnd`. It has an exit code, a signal, or the reason why the program could not start. */
  | ({ readonly kind: 'ended' } & ProcessEnd);

export interface ProcessEnd {
  readonly exitCode?: number;
  readonly signal?: string;
  readonly failure?: string;
}

/** @internal The processes that a successful start command has left. */
export interface BackgroundProgram {
  /** As in that command's `ProcessCommand`. */
  readonly name: string;
  readonly outlives?: boolean;
  /** While somebody else runs its script with `restart` or a similar action, the program is expected to return. */
  readonly startCommand: readonly string[];
}

/** @internal */
export interface ProgramState {
  /**
   * - `running`: the first state, which is not reported. It returns when the program has been restarted from outside.
   * - `none`: the start has left no process, or only a brief job that has succeeded. Nothing follows.
   * - `ended`: the last process has ended, or one has failed while others run. It may have been either the program or a job.
   * - `missing`: the program has ended, and may be restarting.
   * - `dead`: it has not returned. This is repeated every few seconds for as long as it is true.
   */
  readonly kind: 'running' | 'none' | 'ended' | 'missing' | 'dead';
  /** A description of the program's end. */
  readonly text: string;
  /** With `dead`: it was killed by a signal that an orderly stop does not use. */
  readonly hasCrashed?: boolean;
}

export interface RunningProcess {
  /** Sends a signal to the process and its descendants. Does nothing after it has exited. */
  signal(name: `SIG${string}`): void;
}

/** The exit of a watched process. */
export interface WatchedEnd extends ProcessEnd {
  /** The process itself, or a descendant. The exit status is known only for processes that the node started. */
  readonly pid: number;
}

/** The capability `processes`: programs beside the daemon. */
export interface Processes {
  /** Returns at once; the outcome is reported to `listener`. */
  start(command: ProcessCommand, listener: (event: ProcessEvent) => void): RunningProcess;
  /**
   * Kills all processes started under this name, including those of an earlier instance of the engine, and calls `ended` when none is
   * left. `failed` is called before that, once, if a process may not be killed; `ended` still follows if that process exits.
   *
   * With `graceMs`, it also ends the descendants of successful programs with `abortOnStop`, except well-known shared daemons such as
   * rpcbind. The processes then get SIGTERM, and this time before SIGKILL.
   */
  end(name: string, ended: () => void, failed?: (reason: string) => void, graceMs?: number): void;
  /** Reports the exit of any process of this machine and of its descendants: direct children with a `depth` of 1, all with -1. */
  watch(pid: number, depth: number, ended: (end: WatchedEnd) => void): { stop(): void };
  /** @internal Reports whether a program in the background still runs. */
  follow?(program: BackgroundProgram, changed: (state: ProgramState) => void): { stop(): void };
  /**
   * @internal When the node's lease expires, the programs with these names and their guards are left to the engine. They are killed
   * only if the daemon then hangs for `limitMs`. Each call replaces the previous one.
   */
  exemptFromLease?(names: readonly string[], limitMs: number): void;
  /**
   * @internal At this time of the node's clock, the engine's programs end as at an expiry of the lease, even if the daemon hangs. So do
   * those that start later. Each call replaces the previous one, and Infinity cancels it.
   */
  killAt?(timeMs: number): void;
}
