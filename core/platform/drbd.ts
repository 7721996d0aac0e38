import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** DRBD's kernel module is loaded. */
export function runsDrbd(root = '/'): boolean {
  return existsSync(join(root, 'sys/module/drbd'));
}

/** DRBD runs or is installed. */
export function hasDrbd(root = '/'): boolean {
  return runsDrbd(root) || existsSync(join(root, 'etc/drbd.conf'));
}
