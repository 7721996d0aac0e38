import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError, withService } from 'chorale/sdk/cli';
import { openFence, type FenceClient } from '../../../fence/client.js';
import { dumpOf, fencedDomainOf } from '../../../fence/fenced/view.js';
import { CmanClient, NodeState } from '../../client.js';
import { spaced } from '../lines.js';
import type { Arguments } from './options.js';
import {
  ToolError,
  causeLine,
  integerOf,
  isUnreachable,
  linesOf,
  versionLine,
  type Tool,
  type ToolContext,
} from './tool.js';

const POLL_MS = 200;
const NOTICE_MS = 10_000;

const OPERATIONS: Readonly<Record<string, (options: Arguments['options'], context: ToolContext) => Promise<number>>> = {
  async ls(options, context) {
    try {
      context.out(await domainText(context, 'n' in options));
      return 0;
    } catch (error) {
      context.err(causeLine(error));
      return 1;
    }
  },
  async dump(_options, context) {
    context.out(dumpOf(await ask(context, "dump: can't communicate with fenced", (fence) => fence.history())));
    return 0;
  },
  async join(options, context) {
    await delayJoin(options, context);
    await ask(context, 'fenced not running, no lockfile', (fence) => fence.join());
    return awaitDomain('join', options, context);
  },
  async leave(options, context) {
    await ask(context, "leave: can't communicate with fenced", (fence) => fence.leave()).catch((error: unknown) => {
      const isBusy = error instanceof CommandError && error.code === 'CS_ERR_BUSY';
      throw isBusy ? new ToolError('fence_tool: cannot leave due to active systems', error) : error;
    });
    return awaitDomain('leave', options, context);
  },
};

export const fenceTool: Tool = {
  usage: [
    '<operation> [options]',
    '',
    'Operations:',
    '  ls              show the fence domain',
    '  dump            print the history of fencing',
    '  leave           leave the fence domain',
    '  join            join it again; a daemon joins when it starts',
    '',
    'A time of -1 has no limit.',
  ],
  options: {
    n: ['', 'ls: show each node'],
    t: ['<seconds>', 'join: first wait for the daemon'],
    q: ['<seconds>', 'join: first wait for quorum'],
    m: ['<seconds>', 'join: first wait until all nodes are members'],
    w: ['<seconds>', 'wait until the node has joined or left'],
    V: ['', 'print the version'],
    h: ['', 'print this help'],
  },
  async run({ options, words, help }, context) {
    if ('V' in options || 'h' in options) {
      context.out('V' in options ? versionLine('fence_tool') : help);
      return 0;
    }
    const unknown = words.find((word) => !Object.hasOwn(OPERATIONS, word));
    if (unknown !== undefined) throw new Error(`unknown option ${unknown}\n`);
    if (words.length === 0) throw new Error('no operation specified\n');
    return OPERATIONS[words.at(-1)!]!(options, context);
  },
};

/** The output of `fence_tool ls`. Rejects if this node is not in the fence domain. */
export async function domainText({ daemon }: ToolContext, withNodes: boolean): Promise<string> {
  const domain = fencedDomainOf(await withService(daemon, openFence, (fence) => fence.status()));
  if (!domain.isJoined) throw new Error('this node is not in the fence domain: see "chorale fence status"');
  const nodes = domain.nodes.map(
    ({ nodeId, isMember, isVictim, fencedBy, how }) =>
      `nodeid ${nodeId} member ${Number(isMember)} victim ${Number(isVictim)} last fence master ${fencedBy} how ${how}`,
  );
  return linesOf([
    'fence domain',
    `member count  ${domain.memberCount}`,
    `victim count  ${domain.victimCount}`,
    `victim now    ${domain.currentVictim}`,
    `master nodeid ${domain.master}`,
    `wait state    ${domain.wait}`,
    `members       ${spaced(domain.nodes.filter(({ isMember }) => isMember).map(({ nodeId }) => nodeId))}`,
    ...(withNodes ? ['all nodes', ...nodes] : []),
    '',
  ]);
}

/** `absent` is the original's message if fenced does not run. */
function ask<T>({ daemon }: ToolContext, absent: string, work: (fence: FenceClient) => Promise<T>): Promise<T> {
  return withService(daemon, openFence, work).catch((error: unknown) => {
    throw isUnreachable(error) ? new ToolError(`fence_tool: ${absent}`, error) : error;
  });
}

async function delayJoin({ t, q, m }: Arguments['options'], context: ToolContext): Promise<void> {
  let cause: unknown;
  const cman = (test: (client: CmanClient) => Promise<boolean>) => () =>
    withService(context.daemon, CmanClient.open, test);
  const answers = () => cman(async () => true)().catch((error: unknown) => ((cause = error), false));
  if (!(await poll(answers, t, 'retrying cman connection', context)))
    throw new ToolError("fence_tool: can't connect to cman", cause);
  const isQuorate = cman((client) => client.isQuorate());
  if (integerOf(q) !== 0 && !(await poll(isQuorate, q, 'delaying for quorum', context)))
    context.err('fence_tool: continuing without quorum\n');
  const isComplete = cman(async (client) =>
    (await client.nodes()).every(({ id, state }) => id === 0 || state === NodeState.MEMBER),
  );
  if (integerOf(m) !== 0 && !(await poll(isComplete, m, 'delaying for members', context)))
    context.err('fence_tool: continuing without all members\n');
}

/** As in the original, the exit code is 0 even if the time runs out. */
async function awaitDomain(change: 'join' | 'leave', { w }: Arguments['options'], context: ToolContext): Promise<0> {
  const isDone = async (): Promise<boolean> => {
    const { nodes, nodeId } = await ask(context, 'fenced not running, no lockfile', (fence) => fence.status());
    return nodes.some((node) => node.nodeId === nodeId && node.state === 'member') === (change === 'join');
  };
  if (integerOf(w) !== 0 && !(await poll(isDone, w, `waiting for fenced to ${change} the fence group.`, context)))
    context.err(`fence_tool: ${change} not complete\n`);
  return 0;
}

/** Resolves to whether `test` has passed within the time of an option. A negative time has no limit. */
async function poll(
  test: () => Promise<boolean>,
  seconds: string | undefined,
  notice: string,
  { err }: ToolContext,
): Promise<boolean> {
  const limitMs = integerOf(seconds) < 0 ? Infinity : 1000 * integerOf(seconds);
  for (let waitedMs = 0; !(await test()); waitedMs += POLL_MS) {
    if (waitedMs >= limitMs) return false;
    if (waitedMs > 0 && waitedMs % NOTICE_MS === 0) err(`fence_tool: ${notice}\n`);
    await sleep(POLL_MS);
  }
  return true;
}
