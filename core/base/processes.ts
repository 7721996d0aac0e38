/** A program to run on the node's machine. */
export interface ProcessCommand {
  /** A path, or a name that is looked for where the daemon's PATH says. */
  readonly program: string;
  readonly arguments?: readonly string[];
  /** Variables besides the daemon's own, and `CHORALE_SOCKET`, by which client libraries find this node. */
  readonly environment?: Readonly<Record<string, string>>;
  /** It has none of the daemon's own variables but PATH. */
  readonly cleanEnvironment?: boolean;
  readonly directory?: string;
  /** Ids to run with, or a user's name; missing: the daemon's. It gets that user's groups, HOME, USER and LOGNAME. */
  readonly user?: { readonly uid: number; readonly gid: number } | string;
  /** Most files that it may have open; missing: as the daemon. */
  readonly openFiles?: number;
  /** What `end` knows it by, with all that it starts. Several may have the same. */
  readonly name?: string;
  /**
   * What it prints is told: up to a mebibyte a second, of the rest how much it was. Otherwise it prints to nowhere, and may leave
   * others behind that go on printing.
   */
  readonly output?: boolean;
  /** With `output`: what its descendants print after it has ended is reported too, after `ended`. */
  readonly outputAfterEnd?: boolean;
  /** It goes on when the engine ends, which is not told of it any more. Missing: it is killed then, with all that it started. */
  readonly outlives?: boolean;
}

export type ProcessEvent =
  | { readonly kind: 'started'; readonly pid: number }
  | { readonly kind: 'output'; readonly bytes: Uint8Array }
  /** The last event, except with `outputAfterEnd`. One of these says how: an exit code, a signal, or why it could not start. */
  | ({ readonly kind: 'ended' } & ProcessEnd);

export interface ProcessEnd {
  readonly exitCode?: number;
  readonly signal?: string;
  readonly failure?: string;
}

export interface RunningProcess {
  /** Sends it, and all that it started, a signal. Does nothing when it has ended. */
  signal(name: `SIG${string}`): void;
}

/** What is told of a process that is watched. */
export interface WatchedEnd extends ProcessEnd {
  /** The process itself, or one that it started. How it ended is known of those alone that the node started. */
  readonly pid: number;
}

/** The capability `processes`: programs beside the daemon. */
export interface Processes {
  /** Returns at once; everything else is told. */
  start(command: ProcessCommand, listener: (event: ProcessEvent) => void): RunningProcess;
  /**
   * Kills all that was started by this name, also by an earlier life of the engine, and calls `ended` when nothing of it is left.
   * `failed` is called before that, once, if a process may not be killed; `ended` still follows if that process exits.
   */
  end(name: string, ended: () => void, failed?: (reason: string) => void): void;
  /**
   * Tells when a process of this machine ends, whoever started it, and its descendants: those it has started itself with a `depth` of
   * 1, all with -1.
   */
  watch(pid: number, depth: number, ended: (end: WatchedEnd) => void): { stop(): void };
}
