import { setTimeout as sleep } from 'node:timers/promises';
import { ControlClient } from '../../../client/control-client.js';
import { explained, socketOf, timeoutOf, type DaemonChoice } from '../../../client/command/context.js';
import type { Overview } from '../../../client/protocol/overview.js';
import { plainJson } from '../../../base/plain-json.js';
import { statusData } from '../status/status-text.js';
import type { CommandIo } from '../../../client/command/command-io.js';
import { liveTop, type TopOptions } from './live-top.js';
import { ratesBetween } from './rates.js';
import { topLine } from './top-view.js';

/** Shows the node's status repeatedly until the user quits. */
export async function top(choice: DaemonChoice, options: TopOptions, io: CommandIo): Promise<void> {
  const stop = io.untilInterrupted();
  let control: ControlClient | undefined;
  // One connection serves all updates, and is replaced after a failure.
  const next = async (): Promise<Overview> => {
    try {
      control ??= await ControlClient.connect({ path: socketOf(choice), timeoutMs: timeoutOf(choice) });
      return await control.overview();
    } catch (error) {
      const cause = explained(error, choice, control !== undefined);
      control?.close();
      control = undefined;
      throw cause;
    }
  };
  try {
    if (io.terminal !== undefined && io.stdin.isTTY && !options.json) return await liveTop(next, options, io, stop);
    let before: Overview | undefined;
    for (let shown = 0; !stop.aborted && shown !== options.count; shown++) {
      if (shown > 0) await sleep(options.delay * 1000, undefined, { signal: stop }).catch(() => undefined);
      if (stop.aborted) return;
      const overview = await next();
      const rates = ratesBetween(before, overview);
      before = overview;
      const data = (): object => ({ ...(statusData(overview) as object), perSecond: rates });
      io.out(options.json ? plainJson(data()) : topLine(overview, rates));
    }
  } finally {
    control?.close();
  }
}
