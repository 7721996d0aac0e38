import type { ProcessEnd } from '../base/processes.js';

/** Daemons usually leave the session of their start command, so a process that stays in it gets more time. */
const JOB_MS = { detached: 2500, attached: 60_000, none: Infinity };

/** @internal The check that follows a program's end waits this long, because logrotate or an operator may be restarting it. */
export const RESTART_GRACE_MS = 2500;

/**
 * @internal Whether the last process of a start was the program. A start without a daemon, such as that of an address, may leave a
 * brief job in the background, whose success is no failure.
 */
export function hasProgramDied({ exitCode, last }: ProcessEnd, sinceStartMs: number): boolean {
  return exitCode !== 0 || sinceStartMs >= JOB_MS[last!];
}
