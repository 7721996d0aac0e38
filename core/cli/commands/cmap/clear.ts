import { openCmap } from '../../../client/cmap/index.js';
import { CommandError, withService } from '../../../command/context.js';
import type { DaemonChoice } from '../../../command/context.js';
import { CommandExit } from '../../../command/exit-codes.js';

/** Groups of counters that can be reset separately. */
export const CLEARABLE = ['knet', 'ipc', 'totem', 'schedmiss', 'all'] as const;

/** Rejects with a CommandError. */
export async function clearStatistics(choice: DaemonChoice, what: string): Promise<void> {
  if (!CLEARABLE.some((known) => known === what)) {
    throw new CommandError(CommandExit.USAGE, `${what} cannot be cleared: use one of ${CLEARABLE.join(', ')}`);
  }
  await withService(
    choice,
    (where) => openCmap({ ...where, map: 'stats' }),
    (client) => client.set(`stats.clear.${what}`, 'u32', 1),
  );
}
