import { messageOf } from '../../base/errors.js';
import type { ProcessCommand, ProcessEnd } from '../../base/processes.js';
import { removeCgroup, type Cgroups } from './cgroups.js';
import type { StartedTree } from './followed-program.js';
import { abort, type EndEvent, type ProgramEvent } from './messages.js';
import { Orphans } from './orphans.js';
import { ProcessRecords } from './process-records.js';
import { processTable } from './process-table.js';
import { RemainingProcesses } from './remaining-processes.js';
import { Subreaper } from './subreaper.js';

export interface ProgramsOptions {
  /** The daemon's socket path. */
  readonly socket: string;
  /** The mark of the daemon. Those of its programs begin with it and a slash. */
  readonly daemon: string;
  readonly cgroups?: Cgroups | undefined;
  /** Given if this process is a subreaper itself. It then kills every child that it did not start here. */
  readonly reap?: (pid: number) => void;
  /** A program has ended. */
  readonly ended?: (pid: number, how: ProcessEnd) => void;
}

interface StartRequest {
  readonly command: ProcessCommand;
  /** Undefined: the program outlives the daemon, and has neither `holdsInput` nor `abortOnStop`. */
  readonly mark: string | undefined;
  /** The mark of the programs that `command.guards` names. */
  readonly guarded: string | undefined;
  readonly listener: (event: ProgramEvent) => void;
}

interface EndRequest {
  readonly mark: string;
  readonly listener: (event: EndEvent) => void;
  /** The subreapers that are still running; later programs with the same mark do not count. */
  readonly subreapers: Set<Subreaper>;
  isDenied: boolean;
}

/** All programs of a daemon. The constructor kills the processes that a previous helper has left. */
export class Programs {
  private readonly subreapers = new Set<Subreaper>();
  private readonly orphans: Orphans;
  private readonly records: ProcessRecords;
  private readonly remaining = new RemainingProcesses();
  /** By the mark of the programs that they guard. */
  private readonly guards = new Map<string | undefined, Subreaper>();
  private readonly ends = new Set<EndRequest>();
  private readonly queued = new Set<StartRequest>();
  private nextLaunch: NodeJS.Immediate | undefined;

  constructor(private readonly options: ProgramsOptions) {
    this.records = new ProcessRecords(options.daemon);
    this.orphans = new Orphans({
      records: this.records,
      isSubreaper: (pid) => [...this.subreapers].some((one) => one.pid === pid),
      reap: options.reap,
      swept: () => this.proceed(),
    });
    this.orphans.recover(options.daemon, options.cgroups?.root);
  }

  start(
    command: ProcessCommand,
    mark: string | undefined,
    listener: (event: ProgramEvent) => void,
    guarded?: string,
  ): void {
    const request = { command, mark, guarded, listener };
    if (mark === undefined && !this.orphans.isRecovering) return this.launch(request);
    this.queued.add(request);
    this.launchSoon();
  }

  /** Kills the programs whose mark begins with `mark`, and reports when no process of them is left. For `graceMs`, see `Processes.end`. */
  end(mark: string, listener: (event: EndEvent) => void, graceMs?: number): void {
    const hasRemains = (): boolean =>
      [...this.subreapers].some(({ launch }) => launch.mark === mark) || this.remaining.isInherited(mark);
    if (graceMs !== undefined && hasRemains()) return this.remaining.end(mark, graceMs, listener);
    const request = { mark, listener, subreapers: new Set(this.kill(mark)), isDenied: false };
    this.ends.add(request);
    this.answer(request);
  }

  /**
   * Sends SIGKILL to every program and its descendants at once, except to programs that outlive the daemon. It waits for nothing and
   * scans nothing. Each program is reported as ended by SIGKILL, and later ones start as usual.
   * @param exempt the marks of programs that keep running, with their guards
   * @param prefix only the programs whose mark begins with it are meant
   */
  killAllPrograms(exempt: readonly string[] = [], prefix = ''): void {
    const guards = exempt.flatMap((mark) => this.guards.get(mark)?.launch.inputMark ?? []);
    this.kill(prefix, isAbortable, new Set([...exempt, ...guards]));
  }

  /** The processes that the ended programs with this mark have left. */
  treeOf(mark: string, outlives: boolean): StartedTree {
    const own = [...this.subreapers].filter(({ launch, hasEnded }) => launch.mark === mark && hasEnded);
    const isInherited = outlives && own.length === 0;
    return {
      subreapers: isInherited ? this.remaining.subreapersOf(mark) : processTable(own.flatMap(({ pid }) => pid ?? [])),
      isReporting: () => own.some((one) => this.subreapers.has(one)),
      lastExit: () => own.findLast(({ lastExit }) => lastExit !== undefined)?.lastExit,
      hasFailed: (pid) => own.some(({ failedPids }) => failedPids.includes(pid)),
    };
  }

  isRunning(pid: number): boolean {
    return [...this.subreapers].some(({ programPid }) => programPid === pid);
  }

  private kill(
    prefix: string,
    isSpared?: (command: ProcessCommand) => boolean,
    exempt?: ReadonlySet<string>,
  ): Subreaper[] {
    const isMeant = (mark: string | undefined): boolean => mark?.startsWith(prefix) === true && !exempt?.has(mark);
    const matches = ({ mark, command }: Pick<StartRequest, 'mark' | 'command'>): boolean =>
      isMeant(mark) && !isSpared?.(command);
    const matching = [...this.subreapers].filter(({ launch, isReleased }) => !isReleased && matches(launch));
    for (const subreaper of matching) subreaper.kill();
    for (const subreaper of this.subreapers) if (isMeant(subreaper.launch.inputMark)) subreaper.endInput();
    for (const request of this.queued) {
      if (!matches(request)) continue;
      this.queued.delete(request);
      abort(request.listener, { signal: 'SIGKILL' });
    }
    return matching;
  }

  private launch(request: StartRequest): void {
    const { command, guarded, listener } = request;
    const outlives = command.outlives === true;
    const mark = !outlives || command.abortOnStop ? request.mark : undefined;
    const inputMark = outlives && command.holdsInput ? request.mark : undefined;
    const { socket, cgroups, ended } = this.options;
    const cgroup = outlives ? undefined : cgroups?.create(command.name ?? '');
    const record = mark === undefined || cgroup !== undefined ? undefined : this.records.create(mark, outlives);
    try {
      const subreaper: Subreaper = new Subreaper(
        { command, socket, mark, inputMark, cgroup, record, guardInput: this.guards.get(mark)?.input },
        {
          event: (event) => {
            listener(event);
            if (event.kind !== 'ended') return;
            if (this.guards.get(guarded) === subreaper) this.guards.delete(guarded);
            const how: ProcessEnd & { kind?: string } = { ...event };
            delete how.kind;
            if (subreaper.programPid !== undefined) ended?.(subreaper.programPid, how);
          },
          denied: () => this.proceed(),
          released: () => this.stopAwaiting(subreaper),
          exited: (isEmpty) => this.exited(subreaper, isEmpty),
        },
      );
      this.subreapers.add(subreaper);
      if (guarded !== undefined) this.guards.set(guarded, subreaper);
    } catch (error) {
      if (cgroup !== undefined) removeCgroup(cgroup);
      abort(request.listener, { failure: messageOf(error) });
    }
  }

  private exited(subreaper: Subreaper, isEmpty: boolean): void {
    const { cgroup, record } = subreaper.launch;
    this.subreapers.delete(subreaper);
    if (!isEmpty) this.orphans.collect(cgroup, record?.path);
    else if (cgroup !== undefined) removeCgroup(cgroup);
    this.stopAwaiting(subreaper);
  }

  private stopAwaiting(subreaper: Subreaper): void {
    for (const request of this.ends) if (request.subreapers.delete(subreaper)) this.answer(request);
  }

  private proceed(): void {
    for (const request of this.ends) this.answer(request);
    this.launchSoon();
  }

  /** One start for each turn of the event loop: hundreds take seconds, and a kill or an expired lease must not wait for them. */
  private launchSoon(): void {
    this.nextLaunch ??= setImmediate(() => {
      this.nextLaunch = undefined;
      const [request] = this.queued;
      if (request === undefined || this.orphans.isRecovering) return;
      this.queued.delete(request);
      this.launch(request);
      this.launchSoon();
    });
  }

  private answer(request: EndRequest): void {
    const orphans = this.orphans.remaining.filter(({ mark }) => mark?.startsWith(request.mark) ?? true);
    if (request.subreapers.size + orphans.length === 0) {
      this.ends.delete(request);
      request.listener({ kind: 'gone' });
      return;
    }
    const pid =
      [...request.subreapers].find(({ deniedPid }) => deniedPid !== undefined)?.deniedPid ??
      orphans.find(({ isDenied }) => isDenied)?.pid;
    if (pid === undefined || request.isDenied) return;
    request.isDenied = true;
    request.listener({ kind: 'denied', pid });
  }
}

function isAbortable({ outlives, abortOnStop }: ProcessCommand): boolean {
  return outlives === true && abortOnStop === true;
}
