import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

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

  /** The path of the cgroup's `cpu.rt_runtime_us` if it is 0, in which case no privilege grants real-time priority. */
  get withoutRealTime(): string | undefined {
    try {
      const [, own] = /^\d+:(?:[^:]*,)?cpu(?:,[^:]*)?:(.*)$/m.exec(readFileSync(this.ownGroups, 'utf8')) ?? [];
      const file = join(this.cpuRoot, own!, 'cpu.rt_runtime_us');
      return Number(readFileSync(file, 'utf8')) === 0 ? file : undefined;
    } catch {
      return undefined; // version 2, or no control groups at all
    }
  }
}
