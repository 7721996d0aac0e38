import { Screen, plainJson } from 'chorale/sdk/cli';
import type { CommandIo, CountOption, JsonOption } from 'chorale/sdk/cli';
import type { OpenAmf } from './open.js';
import { treeLines } from './tree-lines.js';

interface Change {
  readonly timeMs: number;
  readonly severity: string;
  readonly text: string;
}

/** Number of changes shown below the tree. */
const LAST_CHANGES = 12;
const POLL_MS = 1000;

/** Shows the tree live, or each change as a line. Ends with Ctrl-C, after the changes that were asked for, or with the daemon. */
export async function watchAmf(
  open: OpenAmf,
  { json, count = Infinity, plain }: JsonOption & CountOption & { readonly plain?: true },
  io: CommandIo,
): Promise<void> {
  const stop = io.untilInterrupted();
  const isLive = io.terminal !== undefined && !json && !plain;
  const changes: Change[] = [];
  let seen = 0;
  let wake = (): void => undefined;
  await open.follow((severity, text) => {
    const change = { timeMs: Date.now(), severity, text };
    changes.push(change);
    if (!isLive && seen < count) io.out(json ? plainJson(change) : lineOf(change));
    seen++;
    wake();
  });
  stop.addEventListener('abort', () => wake());
  const screen = isLive ? new Screen(io.terminal) : undefined;
  screen?.enter();
  const head = `${io.style.bold('chorale amf')}  ${io.style.dim('Ctrl-C ends')}`;
  try {
    while (!stop.aborted && seen < count) {
      const tree = await open.amf.tree();
      screen?.draw([head, '', ...treeLines(tree, io.style), '', ...changes.slice(-LAST_CHANGES).map(lineOf)]);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, POLL_MS);
        wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  } finally {
    screen?.leave();
  }
}

function lineOf({ timeMs, text }: Change): string {
  return `${new Date(timeMs).toISOString().slice(11, 23)} ${text}`;
}
