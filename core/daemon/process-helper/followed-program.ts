import { basename } from 'node:path';
import type { ProgramState } from '../../base/processes.js';
import type { ProcessScan } from './process-scan.js';
import { isAlive, isSubreaper, type ProcessEntry } from './process-table.js';
import { SiblingProcesses } from './sibling-processes.js';
import type { LastExit } from './subreaper.js';

/** A process that succeeds within this time was a job. Daemons usually leave the session of their start command. */
const JOB_MS = { detached: 2500, attached: 60_000 };
/** A process that has lasted this long was the program. */
const PROGRAM_MS = { detached: 60_000, attached: 3_600_000 };
/** The time for a restart from outside. A `script` that is stopping or starting the program gets the longest. */
const RESTART_MS = { crashed: 2500, stopped: 10_000, script: 120_000 };
const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP'];
/** A job can end itself with these. */
const OWN_SIGNALS = ['SIGPIPE', 'SIGALRM'];
const ACTION = /^(start|stop|[a-z-]*re(start|load))$/;
const MAX_PAUSE_MS = { running: 65_536, missing: 2048, dead: 2048, ended: 8192, none: 0 };
/** The limit of the processes that are inspected, and of the command lines that are remembered. */
const MAX_PROCESSES = 32;

/** The processes of a successful start. */
export interface StartedTree {
  readonly subreapers: readonly ProcessEntry[];
  /** A subreaper of this helper has yet to exit. */
  isReporting(): boolean;
  /** Undefined until a subreaper has reported it, and if those belong to an earlier helper. */
  lastExit(): LastExit | undefined;
  /** A subreaper of this helper has reported that the process was killed, or has exited with an error. */
  hasFailed(pid: number): boolean;
}

/**
 * Follows the program that a start has left in the background, also across restarts from outside.
 *
 * Every end is reported at once. But `dead` can cause a recovery, so it needs two more facts: that the process was the program and not a
 * job of the start script, and that nothing has replaced it.
 */
export class FollowedProgram {
  private kind: ProgramState['kind'] = 'running';
  private changedAt: number;
  private scanAt = 0;
  /** The program runs while one of these does. */
  private main: ProcessEntry[] = [];
  /** The same when it last had a process. */
  private lastMain: ProcessEntry[] = [];
  /** A process has had a listening socket or a pid file. The others, such as a logger, then do not keep the program alive. */
  private isServer = false;
  private wasReplaced = false;
  /** Decided when the start has no process left. */
  private wasProgram: boolean | undefined;
  private scriptSeenAt = -Infinity;
  private readonly commandLines = new Set<string>();
  private readonly pidFiles = new Set<string | undefined>();
  /** The machine's latest start time at the last two scans of the running program. An older process with its command line is another one. */
  private horizons: number[] = [];
  private readonly scripts: string[];
  private readonly siblings = new SiblingProcesses(
    (pid) => this.tree.hasFailed(pid),
    async (scan, one) => commandLineOf(await scan.wordsOf(one)),
  );

  constructor(
    private readonly tree: StartedTree,
    startCommand: readonly string[],
    private readonly startedAt: number,
  ) {
    this.changedAt = startedAt;
    this.scripts = startCommand.filter((word, at) => at === 0 || word.includes('/')).map((word) => basename(word));
  }

  /** A scan of all processes is expensive, so a running program gets fewer as it ages. */
  needsScan(now: number): boolean {
    if (now >= this.scanAt) return true;
    return this.kind === 'running' && (!this.main.some(isAlive) || this.siblings.hasNewFailure);
  }

  async review(scan: ProcessScan, now: number): Promise<ProgramState> {
    const own = scan.treeOf([...this.tree.subreapers, ...this.main]).filter((one) => !isSubreaper(one));
    // A scan can miss a process that is forking, and the exit status that tells a job from a program may still be on its way.
    if (own.length === 0 && this.kind === 'running' && this.tree.isReporting()) return { kind: 'running', text: '' };
    if (own.length === 0 && this.horizons.length === 0 && !this.tree.lastExit()) return { kind: 'none', text: '' };
    this.main = await this.mainOf(own.slice(0, MAX_PROCESSES), scan);
    let state: ProgramState = { kind: 'running', text: '' };
    if (this.main.length === 0) {
      if (this.kind === 'running') this.changedAt = now;
      const successors = await this.successorsIn(scan, now);
      const end = this.judge(own.length > 0, now);
      if (successors.length === 0 || end.kind === 'none') state = end;
      else [this.main, this.wasReplaced, this.changedAt] = [successors, true, now];
    }
    const [horizon = 0] = this.horizons;
    if (state.kind === 'running') await this.remember(scan);
    this.kind = state.kind;
    if (state.kind === 'running') state = (await this.reviewSiblings(own, scan, now, horizon)) ?? state;
    this.scanAt = nextScanAt(now, Math.min((now - this.changedAt) / 2, MAX_PAUSE_MS[state.kind]));
    return state;
  }

  private async reviewSiblings(
    own: readonly ProcessEntry[],
    scan: ProcessScan,
    now: number,
    horizon: number,
  ): Promise<ProgramState | undefined> {
    if (this.wasReplaced) return void this.siblings.clear();
    // Later orphans are the program's own jobs, which may fail.
    if (now - this.startedAt < JOB_MS.detached) await this.siblings.add(topmostOf(own.slice(0, MAX_PROCESSES)), scan);
    const name = await this.siblings.review(scan, horizon, this.isServer);
    return name === undefined ? undefined : { kind: 'ended', text: `its process ${JSON.stringify(name)} has failed` };
  }

  private async mainOf(own: readonly ProcessEntry[], scan: ProcessScan): Promise<ProcessEntry[]> {
    const known = own.filter((one) => this.main.some(({ identity }) => identity === one.identity));
    if (this.isServer && known.length > 0) return known;
    const servers: ProcessEntry[] = [];
    for (const one of own) {
      const pidFile = await scan.pidFileOf(one);
      if (pidFile !== undefined) this.pidFiles.add(pidFile);
      if (pidFile !== undefined || (await scan.listens(one))) servers.push(one);
    }
    this.isServer ||= servers.length > 0;
    return this.isServer ? servers : topmostOf(own);
  }

  private async remember(scan: ProcessScan): Promise<void> {
    const latest = scan.all.reduce((time, { startTime }) => Math.max(time, startTime), 0);
    this.horizons = [...this.horizons.slice(-1), latest];
    this.lastMain = this.main;
    for (const one of this.main) {
      const line = commandLineOf(await scan.wordsOf(one));
      if (line !== '' && this.commandLines.size < MAX_PROCESSES) this.commandLines.add(line);
    }
  }

  /** The owner of the program's pid file, or the new processes with its command line. It also notes a script that is restarting it. */
  private async successorsIn(scan: ProcessScan, now: number): Promise<ProcessEntry[]> {
    const successors: ProcessEntry[] = [];
    for (const one of scan.all) {
      // After a graceful reload the old process may serve its connections for hours, so the pid file's owner can have any age.
      if (this.pidFiles.size > 0 && this.pidFiles.has(await scan.pidFileOf(one))) return [one];
      // The program may have been restarted long ago, while another process of its start was still running.
      const isUnrelated = one.startTime < (this.horizons[0] ?? Infinity) && !this.siblings.includes(one);
      if (isUnrelated || !(await scan.isLocal(one))) continue;
      const parent = scan.parentOf(one);
      // Chorale has started that one, perhaps for another resource with the same command.
      if (parent !== undefined && isSubreaper(parent)) continue;
      const words = await scan.wordsOf(one);
      // A script waits for the commands in its process group, so those are not in the background.
      const isBackground = parent?.group !== one.group || parent.pid === 1;
      if (isBackground && this.commandLines.has(commandLineOf(words))) successors.push(one);
      if (words.some((word, at) => this.scripts.includes(word) && ACTION.test(words[at + 1] ?? '')))
        this.scriptSeenAt = now;
    }
    return successors;
  }

  private judge(hasProcesses: boolean, now: number): ProgramState {
    if (hasProcesses) {
      const text = 'its main process has ended';
      // A remaining process may be a wrapper that restarts the server. The subreaper learns of a failure only if there is none.
      const hasFailed = this.lastMain.some(({ pid }) => this.tree.hasFailed(pid));
      return hasFailed ? this.awaitRestart(text, false, now) : { kind: 'missing', text };
    }
    const {
      exitCode,
      signal,
      isDetached = true,
    } = (this.wasReplaced ? undefined : this.tree.lastExit()) ?? ({} as Partial<LastExit>);
    const how = signal
      ? `was killed by ${signal}`
      : exitCode === undefined
        ? 'has ended'
        : `exited with code ${exitCode}`;
    const text = `its last process ${how}`;
    const [ageMs, session] = [this.changedAt - this.startedAt, isDetached ? 'detached' : 'attached'] as const;
    const wasKilled = signal !== undefined && !OWN_SIGNALS.includes(signal);
    // A process that no scan has seen may be a timer that the start script has killed itself.
    this.wasProgram ??= this.isServer || (wasKilled && this.horizons.length > 0) || ageMs >= PROGRAM_MS[session];
    if (!this.wasProgram) return { kind: exitCode === 0 && ageMs < JOB_MS[session] ? 'none' : 'ended', text };
    return this.awaitRestart(text, wasKilled && !STOP_SIGNALS.includes(signal), now);
  }

  private awaitRestart(text: string, hasCrashed: boolean, now: number): ProgramState {
    const busyUntil = Math.min(Math.max(this.changedAt, this.scriptSeenAt), this.changedAt + RESTART_MS.script);
    const isDead = now >= busyUntil + RESTART_MS[hasCrashed ? 'crashed' : 'stopped'];
    return isDead ? { kind: 'dead', text, hasCrashed } : { kind: 'missing', text };
  }
}

function topmostOf(processes: readonly ProcessEntry[]): ProcessEntry[] {
  return processes.filter(({ parent }) => !processes.some(({ pid }) => pid === parent));
}

/** The result is a multiple of a power of two, so that programs of different ages share their scans. */
function nextScanAt(now: number, maxPauseMs: number): number {
  const stepMs = 2 ** Math.floor(Math.log2(Math.max(1, maxPauseMs)));
  return now - (now % stepMs) + stepMs;
}

/** A subshell in the background has the command line of its script, whose action differs in a restart. */
function commandLineOf(words: readonly string[]): string {
  return words.filter((word) => !ACTION.test(word)).join(' ');
}
