import { setTimeout as delay } from 'node:timers/promises';
import { CsError, CsErrorCode } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import { ControlClient } from '../../client/control-client.js';
import type { CommandContext } from '../../client/command/command-io.js';
import { answerWithin, followService, timeoutOf } from '../../client/command/context.js';
import { done, type JsonOption } from '../../client/command/options.js';

const POLL_MS = 50;
const PROGRESS_MS = 5000;
const NO_ANSWER =
  'the daemon does not respond, and may not have stopped: see its log, or wait longer with --timeout SECONDS';

export interface LeaveOptions extends JsonOption {
  readonly wait: boolean;
}

/** An obstacle is only a warning, because the command also stops the last nodes of a cluster. */
export async function leave(options: LeaveOptions, { io, daemon }: CommandContext): Promise<void> {
  const inTime = <T>(reply: Promise<T>): Promise<T> => answerWithin(timeoutOf(daemon()), reply, NO_ANSWER);
  const text = await followService(daemon(), ControlClient.connect, async (control) => {
    const [answer = '', ...warnings] = (await inTime(control.leave(true))).split('\n');
    for (const warning of warnings) io.err(`Warning: ${printable(warning)}`);
    const start = performance.now();
    for (let shownMs = 0; options.wait && (await inTime(isOpen(control))); await delay(POLL_MS)) {
      if (performance.now() - start < shownMs + PROGRESS_MS) continue;
      shownMs += PROGRESS_MS;
      io.err(`Waiting (${shownMs / 1000} s): the node hands over its state and its workloads; its log has the steps`);
    }
    return answer;
  });
  done(io, options, text);
}

/** Uses one connection throughout, since a supervisor may start the next daemon at once. */
async function isOpen(control: ControlClient): Promise<boolean> {
  try {
    await control.status();
    return true;
  } catch (error) {
    if (!(error instanceof CsError)) throw error;
    return error.code === CsErrorCode.ERR_TRY_AGAIN;
  }
}
