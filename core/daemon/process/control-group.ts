import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The kernel stops all real-time threads of a cgroup that has used its runtime, until the end of the period. */
export interface RealTimeBudget {
  /** The path of `cpu.rt_runtime_us`. */
  readonly file: string;
  /** With 0, no privilege grants real-time priority. */
  readonly runtimeUs: number;
  readonly periodUs: number;
}

/**
 * The cgroup that controls this process's CPU time. Version 1 has one hierarchy per controller, version 2 a unified one; only version
 * 1 limits real-time runtime.
 */
export class ControlGroup {
  private readonly cpuRoot: string;

  constructor(
    root = '/sys/fs/cgroup',
    private readonly ownGroups = '/proc/self/cgroup',
  ) {
    const cpu = join(root, 'cpu');
    this.cpuRoot = existsSync(join(cpu, 'cgroup.procs')) ? cpu : root;
  }

  /** Moves the process with all its threads to the root cgroup. Throws if that is not permitted. */
  leave(): void {
    writeFileSync(join(this.cpuRoot, 'cgroup.procs'), `${process.pid}`);
  }

  /** Undefined if the cgroup does not limit real-time runtime. */
  get realTimeBudget(): RealTimeBudget | undefined {
    try {
      const [, own] = /^\d+:(?:[^:]*,)?cpu(?:,[^:]*)?:(.*)$/m.exec(readFileSync(this.ownGroups, 'utf8')) ?? [];
      // A container may see its own group as the root.
      const group = [join(this.cpuRoot, own!), this.cpuRoot].find((path) => existsSync(path))!;
      const file = join(group, 'cpu.rt_runtime_us');
      const [runtimeUs, periodUs] = [file, join(group, 'cpu.rt_period_us')].map((path) =>
        Number(readFileSync(path, 'utf8')),
      );
      return runtimeUs! < 0 ? undefined : { file, runtimeUs: runtimeUs!, periodUs: periodUs! };
    } catch {
      return undefined; // version 2, or no control groups at all
    }
  }
}
