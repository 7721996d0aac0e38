import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '../base/errors.js';

/** A line of /proc/self/mountinfo. */
export interface Mount {
  readonly point: string;
  /** The directory of the file system that is mounted there. */
  readonly root: string;
  readonly type: string;
}

/** The mounts of this process. A later one hides an earlier one at the same point. */
export function readMounts(table = attempt(() => readFileSync('/proc/self/mountinfo', 'utf8')) ?? ''): Mount[] {
  return [...table.matchAll(/^\S+ \S+ \S+ (\S+) (\S+) .*? - (\S+) /gm)].map(([, root, point, type]) => ({
    root: unescaped(root!),
    point: unescaped(point!),
    type: type!,
  }));
}

/** The mount that has this path, or would have it if it were created. */
export function mountOf(path: string, mounts: readonly Mount[]): Mount | undefined {
  if (!existsSync(path)) return mountOf(dirname(path), mounts);
  const real = realpathSync(path);
  // A mount also hides the earlier ones below its point. The root can be listed after its children.
  const above = mounts.filter(({ point }) => isWithin(real, point));
  return above.filter(({ point }) => point !== '/').at(-1) ?? above.at(-1);
}

export function isWithin(path: string, directory: string): boolean {
  return directory === '/' || `${path}/`.startsWith(`${directory}/`);
}

/** Whether two paths lead to one directory, as through a symbolic link or a bind mount. */
export function isOneDirectory(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => attempt(() => statSync(path, { bigint: true })));
  return one === other || (a !== undefined && a.dev === b?.dev && a.ino === b.ino);
}

function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_all, octal: string) => String.fromCharCode(parseInt(octal, 8)));
}
