import { randomUUID } from 'node:crypto';
import { printable } from '../../../base/printable.js';
import type { ControlClient } from '../../../client/control-client.js';
import { withControl, type DaemonChoice } from '../../../client/command/context.js';
import type { ManageReplies, ManageRequest } from '../../../client/protocol/management.js';

const POLL_MS = 1000;
/** A wait is mentioned after this many polls, and again after each `REPEAT_POLLS` without news. */
const QUIET_POLLS = 3;
const REPEAT_POLLS = 10;

/** Sends a request, and prints what it waits for. A connection has one request at a time, so another one asks for that. */
export async function manageWithProgress<Request extends ManageRequest>(
  control: ControlClient,
  request: Request,
  daemon: DaemonChoice,
  say: (line: string) => void,
): Promise<ManageReplies[Request['kind']]> {
  const ticket = randomUUID();
  let polls = 0;
  let shown = { text: '', at: -Infinity };
  let isOver = false;
  const poll = async (): Promise<void> => {
    if (++polls < QUIET_POLLS) return;
    // The request itself reports a daemon that is lost.
    const asked = withControl(daemon, (other) => other.manage({ kind: 'progress', ticket }));
    const { text } = await asked.catch(() => ({ text: '' }));
    if (isOver || ((text === shown.text || text === '') && polls < shown.at + REPEAT_POLLS)) return;
    shown = { text, at: polls };
    say(`Waiting (${polls} s): ${printable(text) || 'the cluster has not answered yet'}`);
  };
  const timer = setInterval(() => void poll(), POLL_MS);
  try {
    return await control.manage<Request>({ ...request, ticket });
  } finally {
    isOver = true;
    clearInterval(timer);
  }
}
