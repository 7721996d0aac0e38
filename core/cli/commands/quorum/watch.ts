import { openQuorum } from '../../../client/quorum/index.js';
import { formatTime } from '../../../log/line.js';
import { followService } from '../../../command/context.js';
import type { DaemonChoice } from '../../../command/context.js';
import { show } from '../../../command/options.js';
import type { CountOption, JsonOption } from '../../../command/options.js';
import type { CommandIo } from '../../../command/command-io.js';
import { decisions } from './decisions.js';
import { statusOf, statusLines } from './status.js';
import type { QuorumStatusOptions } from './status.js';

/** Prints the quorum status now and after each change. */
export async function watchQuorum(
  choice: DaemonChoice,
  options: QuorumStatusOptions & JsonOption & CountOption,
  io: CommandIo,
  stop: AbortSignal,
): Promise<void> {
  await followService(choice, openQuorum, async (client) => {
    const provided = (await client.type()) === 'set';
    const events = await client.track();
    const end = (): void => void events.return();
    stop.addEventListener('abort', end, { once: true });
    if (stop.aborted) return;
    let shown = 0;
    for await (const decision of decisions(events, provided)) {
      const status = await statusOf(choice, decision);
      const heading = io.style.bold(`${shown === 0 ? '' : '\n'}${formatTime(Date.now(), 'on')}`);
      show(io, options, status, () => [heading, ...statusLines(status, options, io.style)].join('\n'));
      if (++shown === options.count) break;
    }
    stop.removeEventListener('abort', end);
  });
}
