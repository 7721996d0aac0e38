import { existsSync } from 'node:fs';

/** DRBD's kernel module is loaded. */
export function runsDrbd(): boolean {
  return existsSync('/sys/module/drbd');
}

/** DRBD runs or is installed. */
export function hasDrbd(): boolean {
  return runsDrbd() || existsSync('/etc/drbd.conf');
}
