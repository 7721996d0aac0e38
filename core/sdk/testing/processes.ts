import type {
  ProcessCommand,
  Processes,
  ProcessEnd,
  ProcessEvent,
  RunningProcess,
  WatchedEnd,
} from '../../base/processes.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';

/** A program that an engine has started on a simulated machine. It runs until a test, or a signal, ends it. */
export class SimulatedProcess {
  /** The signals that it has received. */
  readonly signals: string[] = [];
  /** Callbacks for its exit. */
  readonly watchers = new Set<(end: WatchedEnd) => void>();
  running = true;
  private readonly detached: SimulatedProcess[] = [];
  /** Its descendants outlive the engine, and `Processes.end` finds them only with `graceMs`. */
  private isReleased = false;

  constructor(
    readonly pid: number,
    readonly command: ProcessCommand,
    private readonly emit: (event: ProcessEvent) => void,
  ) {}

  /** @internal Whether it or a descendant runs. */
  get isTreeRunning(): boolean {
    return this.running || this.detached.some((descendant) => descendant.isTreeRunning);
  }

  /** Makes the program write to its output. */
  print(text: string): void {
    if (this.running && this.command.output) this.emit({ kind: 'output', bytes: new TextEncoder().encode(text) });
  }

  /** Starts a descendant in a session of its own, which signals to this process do not reach. */
  detach(): SimulatedProcess {
    const descendant = new SimulatedProcess(0, { program: this.command.program }, () => undefined);
    this.detached.push(descendant);
    return descendant;
  }

  /** Kills it with its descendants, as `Processes.end` and the engine's stop do. */
  killTree(includesReleased = false): void {
    if (includesReleased || !this.isReleased) for (const descendant of this.detached) descendant.killTree();
    this.signal('SIGKILL');
  }

  /** Makes the program exit with this code. */
  exit(exitCode = 0): void {
    this.end({ kind: 'ended', exitCode });
  }

  /** As the capability does: SIGTERM and SIGKILL end it. */
  signal(name: string): void {
    if (!this.running) return;
    this.signals.push(name);
    if (name === 'SIGTERM' || name === 'SIGKILL') this.end({ kind: 'ended', signal: name });
  }

  /** @internal */
  end(event: ProcessEnd & { readonly kind: 'ended' }): void {
    if (!this.running) return;
    this.running = false;
    const { outlives = false, abortOnStop } = this.command;
    this.isReleased = outlives && (!abortOnStop || event.exitCode === 0 || event.exitCode === 190);
    if (outlives && event.signal !== undefined) this.killTree();
    this.emit(event);
    for (const watcher of this.watchers) watcher({ ...event, pid: this.pid });
  }
}

/**
 * The capability `processes` of a simulated node: `capabilities: () => ({ processes: processes.capability })`. A test can inspect the
 * started processes and decide how they end.
 */
export class SimulatedProcesses {
  readonly started: SimulatedProcess[] = [];

  readonly capability = (user: CapabilityUser): Processes => ({
    start: (command, listener): RunningProcess => {
      const emit = (event: ProcessEvent): void => user.run(`process ${command.program}`, () => listener(event));
      const process = new SimulatedProcess(this.started.length + 1, command, emit);
      this.started.push(process);
      if (!command.outlives || command.abortOnStop) user.onEnd(() => process.killTree());
      // As on a real machine, the engine is notified after its call has returned.
      queueMicrotask(() => emit({ kind: 'started', pid: process.pid }));
      return process;
    },
    end: (name, ended, _failed, graceMs) => {
      for (const process of this.started.filter(({ command }) => command.name === name))
        process.killTree(graceMs !== undefined);
      queueMicrotask(() => user.run(`end of ${name}`, ended));
    },
    watch: (pid, _depth, ended) => {
      const report = (end: WatchedEnd): void => user.run(`watch on ${pid}`, () => ended(end));
      const process = this.running.find((one) => one.pid === pid);
      process?.watchers.add(report);
      return { stop: () => void process?.watchers.delete(report) };
    },
  });

  /** The processes that have not exited. */
  get running(): readonly SimulatedProcess[] {
    return this.started.filter(({ running }) => running);
  }
}
