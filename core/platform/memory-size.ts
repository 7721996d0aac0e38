import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../base/errors.js';

/** For cgroup v1 and v2: the process's line in /proc/self/cgroup, the mount point, and the files with limits. */
const HIERARCHIES = [
  {
    line: /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m,
    mount: 'sys/fs/cgroup/memory',
    files: ['memory.limit_in_bytes'],
  },
  // Above memory.high the kernel stalls the process, which would cost the node its membership.
  { line: /^0::(.*)$/m, mount: 'sys/fs/cgroup', files: ['memory.max', 'memory.high'] },
];

/**
 * The bytes that this process may use: the machine's memory, or the lowest limit of its control group and of those above it.
 * `process.constrainedMemory()` would miss the limit of a systemd slice.
 */
export function memorySize(root = '/', machineBytes = totalmem()): number {
  const read = (...path: string[]): string => attempt(() => readFileSync(join(root, ...path), 'utf8')) ?? '';
  const groups = read('proc/self/cgroup');
  let bytes = machineBytes;
  for (const { line, mount, files } of HIERARCHIES) {
    // The first name is empty. It stands for the mount point, which in a container is the container's own group.
    const names = line.exec(groups)?.[1]?.split('/') ?? [];
    for (; names.length > 0; names.pop()) {
      const limits = files.map((file) => Number(read(mount, ...names, file)));
      bytes = Math.min(bytes, ...limits.filter((limit) => limit > 0));
    }
  }
  return bytes;
}
