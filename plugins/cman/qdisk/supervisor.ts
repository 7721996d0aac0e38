import {
  processEndText,
  type PluginContext,
  type ProcessCommand,
  type ProcessEnd,
  type Processes,
  type RunningProcess,
  type Timer,
} from 'chorale/sdk/engine';
import { LOG_SEVERITIES, OutputLines } from 'chorale/sdk/internal';
import { attempt } from 'chorale/sdk/library';
import { LineKind, resetKeyOf, type DiskUse, type ResetRecord } from './program-output.js';

/** cman kills the daemon of an evicted node, and the program must then still reset the machine. It ends by itself without a daemon. */
const COMMAND: ProcessCommand = {
  program: 'chorale',
  isOwn: true,
  arguments: ['qdisk', 'run', '--supervised'],
  name: 'qdisk',
  output: true,
  outlives: true,
  ownScope: true,
};

const FIRST_RETRY_MS = 2000;
const LAST_RETRY_MS = 16_000;

export interface SupervisorDependencies extends Pick<PluginContext, 'nodeId' | 'clock' | 'log' | 'store'> {
  processes(): Processes | undefined;
  /** The configuration has a quorum disk. */
  isConfigured(): boolean;
  /** A connected program has the disk's port, or is the quorum device. */
  isTaken(): boolean;
}

interface Run {
  readonly process: RunningProcess;
  /** Called when the program has ended. It has been told to if there is one. */
  readonly waiters: (() => void)[];
  pid?: number;
  use?: DiskUse | undefined;
  failure?: string;
}

/** Keeps `chorale qdisk run` running while a quorum disk is configured, and no program that the site has started uses it. */
export class DiskSupervisor {
  /** The reason why the last run has ended, until another one uses the disk. */
  failure: string | undefined;
  lastReset: ResetRecord | undefined;
  /** The last time at which a program may have begun to initialize. */
  startedAt: number;
  private run: Run | undefined;
  private isActive = false;
  private isStopped = false;
  private retryMs = FIRST_RETRY_MS;
  private readonly retry: Timer;

  constructor(private readonly dependencies: SupervisorDependencies) {
    this.retry = dependencies.clock.timer(() => this.update());
    this.startedAt = dependencies.clock.now();
  }

  get pid(): number | undefined {
    return this.run?.pid;
  }

  get use(): DiskUse | undefined {
    return this.run?.use;
  }

  get standsBack(): boolean {
    return this.run === undefined && this.dependencies.isTaken();
  }

  /** The node is on a ring, which the program needs. */
  start(): void {
    if (this.isActive || this.isStopped) return;
    this.isActive = true;
    this.readReset();
    this.update();
  }

  /** Starts no further program. */
  stop(ended: () => void = () => undefined): void {
    this.isStopped = true;
    this.retry.stop();
    this.end(ended);
  }

  /** Call it after a change of the configuration. */
  update(): void {
    const { isConfigured, isTaken, processes } = this.dependencies;
    if (!this.isActive || this.isStopped) return;
    if (!isConfigured()) {
      this.failure = undefined;
      return this.end(() => undefined);
    }
    if (this.run !== undefined) return;
    if (isTaken()) {
      this.failure = undefined;
      return;
    }
    const available = processes();
    if (available === undefined) this.failure = 'this node cannot start programs';
    else this.spawn(available);
  }

  /** A program has disconnected, which may have been the one that used the disk. */
  programGone(): void {
    const isIdle = this.run === undefined && !this.retry.running && !this.isStopped;
    if (isIdle && this.dependencies.isConfigured() && !this.dependencies.isTaken()) this.retry.start(FIRST_RETRY_MS);
  }

  /** Ends the program in favour of one that the site has started, with settings that the daemon may not know. */
  giveWay(ended: () => void): void {
    this.dependencies.log.log('notice', 'another program asks for the quorum disk: the daemon stands back');
    this.startedAt = this.dependencies.clock.now();
    this.end(ended);
  }

  private end(ended: () => void): void {
    const { run } = this;
    if (run === undefined) return ended();
    // A second signal would cut its last write short.
    if (run.waiters.push(ended) === 1) run.process.signal('SIGTERM');
  }

  private spawn(processes: Processes): void {
    this.retry.stop();
    this.startedAt = this.dependencies.clock.now();
    const lines = new OutputLines((line) => this.printed(run, line));
    const process = processes.start(COMMAND, (event) => {
      if (event.kind === 'started') run.pid = event.pid;
      if (event.kind === 'output') lines.take(event.bytes);
      if (event.kind !== 'ended') return;
      lines.end();
      this.ended(run, event);
    });
    const run: Run = (this.run = { process, waiters: [] });
  }

  private printed(run: Run, line: string): void {
    const [, kind, text = line] = /^(\w+): (.*)/.exec(line) ?? [];
    const severity = LOG_SEVERITIES.find((one) => one === kind);
    if (kind === LineKind.FAILURE) run.failure = text;
    else if (kind === LineKind.STATE) {
      run.use = attempt(() => JSON.parse(text) as DiskUse);
      this.failure = undefined;
      if (run.use?.master !== undefined) this.retryMs = FIRST_RETRY_MS;
    } else this.dependencies.log.log(severity ?? 'error', `quorum disk: ${severity === undefined ? line : text}`);
  }

  private ended({ waiters, failure }: Run, end: ProcessEnd): void {
    this.run = undefined;
    if (waiters.length === 0 && !this.dependencies.isTaken()) this.failed(failure, end);
    for (const waiter of waiters) waiter();
    if (this.isStopped) return;
    this.retry.start(this.retryMs);
    this.retryMs = Math.min(2 * this.retryMs, LAST_RETRY_MS);
  }

  private failed(failure: string | undefined, end: ProcessEnd): void {
    const reason = failure ?? `its program ${processEndText(end)}`;
    if (reason !== this.failure) this.dependencies.log.log('error', `the quorum disk is not in use: ${reason}`);
    this.failure = reason;
  }

  private readReset(): void {
    const { store, nodeId, log } = this.dependencies;
    const key = resetKeyOf(nodeId);
    // The reset may have cut the file short.
    const record = attempt(() => JSON.parse(new TextDecoder().decode(store.load(key))) as ResetRecord | null);
    const time = attempt(() => new Date(record!.timeMs).toISOString());
    if (!record || time === undefined) return;
    this.lastReset = record;
    if (record.isLogged === true) return;
    log.log('warning', `the quorum disk ordered a reset of this machine at ${time}: ${record.reason}`);
    store.save(key, new TextEncoder().encode(JSON.stringify({ ...record, isLogged: true })));
  }
}
