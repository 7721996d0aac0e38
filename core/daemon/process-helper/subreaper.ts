import { spawn, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { getSystemErrorName } from 'node:util';
import type { ProcessCommand, ProcessEnd } from '../../base/processes.js';
import { subreaperPath, subreaperRequest } from '../../platform/subreaper.js';
import { killCgroup } from './cgroups.js';
import type { ProgramEvent } from './messages.js';
import { OutputLimit } from './output-limit.js';
import type { ProcessRecord } from './process-records.js';
import { signalGroup } from './signals.js';
import { scopeWordsOf } from './systemd-scope.js';

/** Variables that hold the mark of a program and of its subreaper, by which the next helper finds what this one left. */
export const PROGRAM_MARK = 'CHORALE_PROCESS';
export const SUBREAPER_MARK = 'CHORALE_SUBREAPER';

/** The search path when the daemon has no PATH. */
const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const USER_VARIABLES = ['HOME', 'USER', 'LOGNAME'];
const NEWLINE = 10;
const MAX_FAILED_PIDS = 64;

export interface Launch {
  readonly command: ProcessCommand;
  /** The daemon's socket path, for programs that are its clients. */
  readonly socket: string;
  /** Undefined: the program outlives the daemon, whether or not it succeeds. */
  readonly mark: string | undefined;
  /** Of a program that outlives the daemon and holds its input. */
  readonly inputMark?: string | undefined;
  readonly cgroup: string | undefined;
  readonly record: ProcessRecord | undefined;
  /** The input of the program that guards this one. The subreaper holds it open. */
  readonly guardInput: Writable | undefined;
}

export interface SubreaperListener {
  event(event: ProgramEvent): void;
  /** `deniedPid` has been set. */
  denied(): void;
  /** `isReleased` has been set. */
  released(): void;
  /** `isEmpty`: no process of the program is left. Otherwise the subreaper was killed, and has left orphans to the helper. */
  exited(isEmpty: boolean): void;
}

/** The end of the processes that have outlasted a program. */
export interface LastExit extends ProcessEnd {
  /** The process had left the program's session, as a daemon does. */
  readonly isDetached: boolean;
}

/** One program with all its descendants, below a process of native/src/subreaper. */
export class Subreaper {
  /** Set while the program's main process runs. */
  programPid: number | undefined;
  /** A process that may not be killed. */
  deniedPid: number | undefined;
  /** The program has succeeded, and its processes outlive the daemon. */
  isReleased = false;
  /** The program's main process has ended. */
  hasEnded = false;
  lastExit: LastExit | undefined;
  /** The latest processes that have outlasted the program, and then failed. */
  readonly failedPids: number[] = [];
  private readonly child: ChildProcess;
  private readonly control: Socket;
  private readonly output: OutputLimit;
  private isKilled = false;
  private isInLine = false;
  private holdsInput = true;

  /** Throws if the command is invalid, or the helper is out of file descriptors. */
  constructor(
    readonly launch: Launch,
    private readonly listener: SubreaperListener,
  ) {
    const request = encode(launch);
    const { input } = launch.command;
    const out = launch.command.output ? 'pipe' : 'ignore';
    const { mark, record, guardInput } = launch;
    const env = {
      ...(!launch.command.outlives && { [SUBREAPER_MARK]: mark }),
      ...(record && { CHORALE_RECORD: record.path, CHORALE_RECORD_HEADER: record.header }),
    };
    const [program, ...words] = [...scopeWordsOf(launch.command), subreaperPath()];
    this.child = spawn(program, words, {
      ...(words.length === 0 ? { argv0: 'chorale-subreaper', env } : { env: { ...env, PATH: DEFAULT_PATH } }),
      stdio: [input === undefined ? 'ignore' : 'pipe', out, out, 'pipe', ...(guardInput ? [guardInput] : [])],
      detached: true,
    });
    this.child.on('error', (error) => this.end({ failure: error.message }));
    this.output = new OutputLimit(Date.now, (bytes) => {
      this.isInLine = bytes.at(-1) !== NEWLINE;
      listener.event({ kind: 'output', bytes });
    });
    const control = (this.child.stdio as ChildProcess['stdio'] | undefined)?.[3];
    if (!control) {
      this.hasEnded = true;
      throw new Error('the process helper has too many open files');
    }
    this.control = control as Socket;
    this.control.on('error', () => undefined).write(request);
    // The program need not read it.
    this.child.stdin?.on('error', () => undefined).write(input);
    if (launch.inputMark === undefined) this.child.stdin?.end();
    this.follow();
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  /** The program's input, until it is ended. */
  get input(): Writable | undefined {
    const { stdin } = this.child;
    return this.holdsInput && stdin?.writable ? stdin : undefined;
  }

  /** Closes the socket without a shutdown, so that the input lasts while other subreapers hold it. */
  endInput(): void {
    const { input } = this;
    this.holdsInput = false;
    input?.write('', () => input.destroy());
  }

  /** Kills the whole tree. The cgroup and the process group are killed before this returns, the rest when the subreaper runs. */
  kill(): void {
    if (this.isKilled) return;
    this.isKilled = true;
    if (this.launch.cgroup !== undefined) killCgroup(this.launch.cgroup);
    // A program that outlives the daemon may just have succeeded, which only its subreaper knows.
    if (this.programPid !== undefined && !this.launch.command.outlives) signalGroup(this.programPid, 'SIGKILL');
    this.control.write('k');
    this.child.kill('SIGCONT');
  }

  private follow(): void {
    const { child, control, listener } = this;
    // A flight recorder writes plain bytes, and no Buffer.
    const take = (chunk: Buffer): void =>
      this.output.take(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', take);
    createInterface(control)
      .on('line', (line) => afterNextPoll(() => this.report(line)))
      .on('error', () => undefined);
    const when = (emitter: NodeJS.EventEmitter, ...events: string[]): Promise<unknown> =>
      new Promise<void>((resolve) => events.forEach((event) => emitter.once(event, () => afterNextPoll(resolve))));
    const exited = Promise.all([when(control, 'close'), when(child, 'exit', 'error')]).then(() => {
      // The helper kills the processes that a dead subreaper has left, unless they were released.
      if (child.exitCode !== 0 && !this.isReleased) this.lastExit = { signal: 'SIGKILL', isDetached: true };
      // A request to kill that comes after the subreaper's exit breaks the socket, and its last report is lost.
      this.end(this.isKilled ? { signal: 'SIGKILL' } : { failure: 'the subreaper of the program has died' });
      listener.exited(child.exitCode === 0 || child.pid === undefined);
    });
    void Promise.all([exited, when(child, 'close')]).then(() => {
      this.output.begin();
      if (this.isInLine) listener.event({ kind: 'output', bytes: Uint8Array.of(NEWLINE) });
      listener.event({ kind: 'closed' });
    });
  }

  private report(line: string): void {
    const [kind, word, ...rest] = line.split(' ');
    const number = Number(word);
    if (kind === 'started') {
      this.programPid = number;
      this.listener.event({ kind, pid: number });
    } else if (kind === 'denied') {
      this.deniedPid = number;
      this.listener.denied();
    } else if (kind === 'released') {
      this.isReleased = true;
      this.listener.released();
    } else if (kind === 'failed') {
      this.end({ failure: [...rest, ...(number > 0 ? [getSystemErrorName(-number)] : [])].join(' ') });
    } else if (kind === 'lost') {
      if (this.failedPids.push(number) > MAX_FAILED_PIDS) this.failedPids.shift();
    } else if (kind === 'last') {
      this.lastExit = { ...processEndOf(word, Number(rest[0])), isDetached: rest[1] === 'detached' };
    } else this.end(processEndOf(kind, number));
  }

  private end(how: ProcessEnd): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.output.begin();
    this.isInLine = false;
    this.listener.event({ kind: 'ended', ...how });
    this.programPid = undefined;
  }
}

/**
 * Keeps a program's last output ahead of its end. That output is in the pipe when the end is reported, but it may have arrived after the
 * event loop polled, so one more poll has to pass.
 */
function afterNextPoll(callback: () => void): void {
  setImmediate(() => setImmediate(callback));
}

function encode(launch: Launch): Uint8Array {
  const { program, arguments: words = [], directory, user = '', openFiles, outlives, abortOnStop } = launch.command;
  return subreaperRequest({
    cgroup: launch.cgroup,
    directory,
    user: typeof user === 'string' ? user : `${user.uid}:${user.gid}`,
    openFiles,
    mode: !outlives ? undefined : abortOnStop ? 'abort' : 'outlives',
    words: [program, ...words],
    environment: environmentOf(launch),
  });
}

function environmentOf({ command, socket, mark }: Launch): NodeJS.ProcessEnv {
  const { PATH = DEFAULT_PATH } = process.env;
  const inherited = Object.entries(command.cleanEnvironment ? { PATH } : process.env).filter(
    ([name]) => command.user === undefined || !USER_VARIABLES.includes(name),
  );
  return {
    ...Object.fromEntries(inherited),
    CHORALE_SOCKET: socket,
    ...command.environment,
    ...(!command.outlives && { [PROGRAM_MARK]: mark }),
  };
}

function processEndOf(how: string | undefined, number: number): ProcessEnd {
  return how === 'exited' ? { exitCode: number } : { signal: signalName(number) };
}

function signalName(number: number): string {
  return Object.entries(constants.signals).find(([, value]) => value === number)?.[0] ?? `signal ${number}`;
}
