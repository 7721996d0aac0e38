import { setTimeout as sleep } from 'node:timers/promises';
import {
  Screen,
  followService,
  plainJson,
  type CommandIo,
  type CountOption,
  type DaemonChoice,
  type JsonOption,
} from 'chorale/sdk/cli';
import { openAmf } from './open.js';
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
  daemon: DaemonChoice,
  { json, count = Infinity, plain }: JsonOption & CountOption & { readonly plain?: true },
  io: CommandIo,
): Promise<void> {
  const isLive = io.terminal !== undefined && !json && !plain;
  const changes: Change[] = [];
  let pause = new AbortController();
  const open: typeof openAmf = (where) =>
    openAmf(where, (severity, text) => {
      const change = { timeMs: Date.now(), severity, text };
      if (changes.push(change) <= count && !isLive) io.out(json ? plainJson(change) : lineOf(change));
      pause.abort();
    });
  await followService(daemon, open, async (amf) => {
    const stop = io.untilInterrupted();
    await amf.follow();
    stop.addEventListener('abort', () => pause.abort());
    const screen = isLive ? new Screen(io.terminal) : undefined;
    screen?.enter();
    const head = `${io.style.bold('chorale amf')}  ${io.style.dim('Ctrl-C ends')}`;
    try {
      while (!stop.aborted && changes.length < count) {
        pause = new AbortController();
        const tree = await amf.tree();
        screen?.draw([head, '', ...treeLines(tree, io.style), '', ...changes.slice(-LAST_CHANGES).map(lineOf)]);
        await sleep(POLL_MS, undefined, { signal: pause.signal }).catch(() => undefined);
      }
    } finally {
      screen?.leave();
    }
  });
}

function lineOf({ timeMs, text }: Change): string {
  return `${new Date(timeMs).toISOString().slice(11, 23)} ${text}`;
}
