import * as childProcess from 'node:child_process';

/**
 * `execFileSync` and `spawnSync` for tests. They block the event loop and with it Mocha's timeout, so a hung program would stall the
 * whole run. It is killed after two minutes, and the test fails.
 */
const LIMITS = { timeout: 120_000, killSignal: 'SIGKILL' } as const;

export const execFileSync = ((
  program: string,
  words: readonly string[] = [],
  options?: childProcess.ExecFileSyncOptions,
) => childProcess.execFileSync(program, words, { ...LIMITS, ...options })) as typeof childProcess.execFileSync;

export const spawnSync = ((program: string, words: readonly string[] = [], options?: childProcess.SpawnSyncOptions) => {
  const ended = childProcess.spawnSync(program, words, { ...LIMITS, ...options });
  if ((ended.error as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT') throw ended.error!;
  return ended;
}) as typeof childProcess.spawnSync;
