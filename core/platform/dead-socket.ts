import { lstatSync, unlinkSync } from 'node:fs';

/** Removes a stale socket after a connection to it was refused. Other files refuse connections too: for them it throws EADDRINUSE. */
export function removeDeadSocket(path: string): void {
  if (!lstatSync(path).isSocket()) throw Object.assign(new Error(`${path} is not a socket`), { code: 'EADDRINUSE' });
  unlinkSync(path);
}
