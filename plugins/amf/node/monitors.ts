import type { Processes, WatchedEnd } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { Monitor } from '../messages.proto.js';
import { PmErrors, PmStopQualifier } from '../states.js';

interface Watch {
  readonly component: string;
  readonly pid: number;
  errors: number;
  recovery: number;
  stop(): void;
}

/** Passive monitoring: watches for the exit of processes that components name. */
export class Monitors {
  private watches: Watch[] = [];

  constructor(
    private readonly processes: Processes,
    private readonly failed: (component: string, recovery: number, cause: string) => void,
  ) {}

  start({ component, pid, depth, errors, recovery }: Monitor): void {
    const known = this.watches.find((one) => one.component === component && one.pid === pid);
    if (known !== undefined) {
      known.errors |= errors;
      known.recovery = recovery;
      return;
    }
    const { stop } = this.processes.watch(pid, depth, (end) => this.ended(watch, end));
    const watch: Watch = { component, pid, errors, recovery, stop };
    this.watches.push(watch);
  }

  stop({ component, pid, errors, qualifier }: Monitor): void {
    const isAll = qualifier === PmStopQualifier.ALL_PROCESSES;
    const own = this.watches.filter((one) => one.component === component && (isAll || one.pid === pid));
    if (own.length === 0) throw new SaError('ERR_NOT_EXIST', 'no matching process is monitored');
    for (const one of own) {
      one.errors &= isAll ? 0 : ~errors;
      if (one.errors === 0) this.remove(one);
    }
  }

  /** Removes a component's watches when it is cleaned up. */
  forget(component: string): void {
    for (const one of this.watches) if (one.component === component) this.remove(one);
  }

  private ended(watch: Watch, { pid, exitCode, signal }: WatchedEnd): void {
    if (pid === watch.pid) this.remove(watch);
    const { ZERO_EXIT, NON_ZERO_EXIT, ABNORMAL_END } = PmErrors;
    const known = signal !== undefined ? ABNORMAL_END : exitCode === 0 ? ZERO_EXIT : NON_ZERO_EXIT;
    // The exit status of a process that this node did not start is unknown, so it matches any requested error.
    const kind = exitCode === undefined && signal === undefined ? watch.errors : known;
    if ((watch.errors & kind) === 0) return;
    const how = signal ?? (exitCode === undefined ? '' : `exit code ${exitCode}`);
    this.failed(watch.component, watch.recovery, `process ${pid} has ended${how && `: ${how}`}`);
  }

  private remove(watch: Watch): void {
    watch.stop();
    this.watches = this.watches.filter((one) => one !== watch);
  }
}
