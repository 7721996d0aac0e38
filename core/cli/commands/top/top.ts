import { setTimeout as sleep } from 'node:timers/promises';
import { ControlClient } from '../../../client/control-client.js';
import type { Overview } from '../../../protocol/overview.js';
import { plainJson } from '../../../base/plain-json.js';
import { followService } from '../../../command/context.js';
import type { DaemonChoice } from '../../../command/context.js';
import { statusData } from '../status/status-text.js';
import type { CommandIo } from '../../../command/command-io.js';
import { LiveTop } from './live-top.js';
import type { TopOptions } from './live-top.js';
import { OverviewSource } from './overview-source.js';
import { ratesBetween } from './rates.js';
import { topLine } from './top-view.js';

/** Shows the node's status repeatedly until the user quits. */
export async function top(choice: DaemonChoice, options: TopOptions, io: CommandIo): Promise<void> {
  const stop = io.untilInterrupted();
  if (io.terminal === undefined || !io.stdin.isTTY || options.json) {
    await topLines(choice, options, io, stop);
    return;
  }
  const source = new OverviewSource(choice);
  try {
    // If no daemon runs at the start, fail like every other command.
    const first = await source.next();
    await new LiveTop(source, options, io, io.terminal).run(first, stop);
  } finally {
    source.close();
  }
}

async function topLines(choice: DaemonChoice, options: TopOptions, io: CommandIo, stop: AbortSignal): Promise<void> {
  await followService(
    choice,
    (where) => ControlClient.connect(where),
    async (control) => {
      let before: Overview | undefined;
      for (let shown = 0; !stop.aborted && shown !== options.count; shown++) {
        if (shown > 0) await sleep(options.delay * 1000, undefined, { signal: stop }).catch(() => undefined);
        if (stop.aborted) return;
        const overview = await control.overview();
        const rates = ratesBetween(before, overview);
        before = overview;
        const data = (): object => ({ ...(statusData(overview) as object), perSecond: rates });
        io.out(options.json ? plainJson(data()) : topLine(overview, rates));
      }
    },
  );
}
