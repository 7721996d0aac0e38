import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import {
  CommandError,
  addressText,
  followService,
  printable,
  pushClusterConfig,
  withControl,
  withService,
} from 'chorale/sdk/cli';
import { CmanClient, CmanError } from '../../client.js';
import { Errno } from '../../libcman/protocol.js';
import { STATES, byId, nodeLines, nodesOf, spaced, statusLines, statusOf, type ListedNode } from '../lines.js';
import { wait } from '../wait.js';
import { join } from './cman-join.js';
import { domainText } from './fence-tool.js';
import type { Arguments } from './options.js';
import {
  ToolError,
  causeLine,
  integerOf,
  isDenied,
  isUnreachable,
  linesOf,
  versionLine,
  type Tool,
  type ToolContext,
} from './tool.js';

type Operation = (args: Arguments, context: ToolContext) => Promise<void>;

const ERRNO_TEXTS = new Map<number, string>([
  [-Errno.EPERM, 'Operation not permitted'],
  [-Errno.ENOENT, 'Node is not yet a cluster member'],
  [-Errno.ENOTCONN, 'Cluster software not started'],
  [-Errno.EAGAIN, 'Resource temporarily unavailable'],
  [-Errno.EBUSY, 'Device or resource busy'],
  [-Errno.EINVAL, 'Invalid argument'],
  [-Errno.ETIMEDOUT, 'Connection timed out'],
  [-Errno.EALREADY, 'Operation already in progress'],
]);

const NO_SUCH_NODE = 'No such file or directory';
const OLD_VERSION = 'Warning: specifying a version for the -r flag is deprecated and no longer used\n';
const TIMED_OUT = 2;

const OPERATIONS: Readonly<Record<string, Operation>> = {
  status: async (_args, context) => {
    context.out(linesOf(statusLines(await ask(context, 'Error getting extra info', statusOf))));
  },
  nodes: async (args, context) => {
    context.out(linesOf(await ask(context, 'cman_get_node_count failed', (cman) => listNodes(cman, args))));
  },
  // The original runs group_tool, which lists the fence domain and the DLM's lockspaces, and ignores its failure.
  services: async (_args, context) => {
    context.out(await domainText(context, false).catch(() => ''));
    context.out((await promisify(execFile)('dlm_tool', ['ls']).catch(() => undefined))?.stdout ?? '');
  },
  version,
  wait: (args, context) => within(args, untilReady(args, context)),
  join: (args, context) => within(args, joinAndWait(args, context)),
  leave: (args, context) => ('w' in args.options ? within(args, leave(args, context)) : leave(args, context)),
  expected: async ({ options }, context) => {
    const votes = required(options, 'e');
    await ask(context, "can't set expected votes", (cman) => cman.expectVotes(votes));
  },
  votes: async (args, context) => {
    const [votes, [name]] = [required(args.options, 'v'), namesOf(args)];
    await ask(context, "can't set votes", async (cman) => {
      const node = name === undefined ? await cman.node(0) : await named(cman, name);
      if (node === undefined) throw new Error(`Can't set votes for node ${name} : ${NO_SUCH_NODE}`);
      await cman.setVotes(votes, node.id);
    });
  },
  kill,
  debug: ({ options: { d } }, context) =>
    ask(context, 'setting debuglog failed', (cman) => cman.setDebugLog(d === '' ? 255 : integerOf(d))),
};

export const cmanTool: Tool = {
  usage: [
    '<operation> [options]',
    '',
    'Operations:',
    '  status          show the cluster, its votes and this node',
    '  nodes           list the nodes (-a, -n, -F)',
    "  services        show the fence domain and the DLM's lockspaces",
    '  version         show the version of the configuration, or load a new one (-r, -S); "force" lets that',
    '                  stop work',
    '  wait            wait until this node is a member (-q, -t)',
    '  join            start the daemon (-w, -q, -t, and options that override the configuration)',
    '  leave           hand over the work, and stop the daemon (-w, -t); "remove" lowers the expected votes,',
    '                  and "force" ignores the refusal of a program',
    '  expected        set the expected votes (-e)',
    "  votes           set a node's votes (-v, -n)",
    '  kill            stop the daemon of a node at once (-n)',
    "  debug           switch cman's debug log on or off (-d)",
  ],
  options: {
    a: ['', "show the nodes' addresses"],
    F: ['<fields>', 'show only these: id, name, type, addr, votes, exp and state, separated by commas'],
    n: ['<node>', 'a node; may be repeated. For join: the name of this node'],
    r: ['[N]', "distribute this node's cluster.conf, and load it on all nodes"],
    S: ['', 'with -r: every node has the new file already'],
    w: ['', 'wait until the node has joined or left'],
    q: ['', 'wait until the node is quorate'],
    t: ['<seconds>', 'limit the wait, and exit with 2 then'],
    e: ['<votes>', 'the expected votes'],
    v: ['<votes>', "the node's votes"],
    d: ['[LEVEL]', 'the debug level; -d0 is off'],
    c: ['<name>', "join: the cluster's name"],
    N: ['<id>', "join: this node's id"],
    m: ['<address>', 'join: the multicast address'],
    p: ['<port>', 'join: the UDP port'],
    k: ['<file>', 'join: the key'],
    2: ['', 'join: two_node; needs -e 1'],
    C: ['<reader>', 'join: xmlconfig or ldapconfig'],
    X: ['', 'join: without a configuration'],
    A: ['', 'join: without the SA Forum services'],
    P: ['', 'join: without real-time priority'],
    z: ['', 'join: no debug log on standard error, which is always so'],
    D: ['[MODE]', 'has no effect: an invalid configuration is always refused'],
    V: ['', 'print the version'],
    h: ['', 'print this help'],
  },
  async run(args, context) {
    const { options, words, help } = args;
    if ('V' in options || 'h' in options) {
      context.out('V' in options ? versionLine('cman_tool') : help);
      return 0;
    }
    for (const [letter, value] of args.given) {
      if (!'vepNt'.includes(letter)) continue;
      if (!/^\s*[-+]?\d+$/.test(value)) throw new Error(`argument to ${letter} (${value}) is not an integer`);
      if (Number(value) < 0) throw new Error(`argument to ${letter} cannot be negative`);
    }
    if (options['r']) context.err(OLD_VERSION);
    let operation: string | undefined;
    for (const word of words) {
      if (Object.hasOwn(OPERATIONS, word)) {
        if (operation !== undefined) throw new Error("can't specify two operations");
        operation = word;
      } else if (operation === 'version' && 'r' in options && /^\d+$/.test(word)) context.err(OLD_VERSION);
      else if (word !== 'remove' && word !== 'force') throw new Error(`unknown option ${word}`);
    }
    if (operation === undefined) throw new Error('no operation specified');
    await OPERATIONS[operation]!(args, context);
    return 0;
  },
};

/** `failure` begins the original's message for a refusal. */
function ask<T>(
  { daemon }: ToolContext,
  failure: string,
  work: (cman: CmanClient) => Promise<T>,
  connect = withService,
): Promise<T> {
  return connect(daemon, CmanClient.open, work).catch((error: unknown) => {
    if (error instanceof CmanError) throw new ToolError(`cman_tool: ${failure}: ${errnoText(error)}`, error);
    if (!isUnreachable(error)) throw error;
    const reason = isDenied(error) ? 'permission denied.' : 'is it running ?';
    throw new ToolError(`cman_tool: Cannot open connection to cman, ${reason}`, error);
  });
}

const errnoText = ({ status, message }: CmanError): string => ERRNO_TEXTS.get(status) ?? message;

const namesOf = ({ given }: Arguments): string[] => given.flatMap(([letter, name]) => (letter === 'n' ? [name] : []));

const named = async (cman: CmanClient, name: string) =>
  (await cman.nodes()).find((node) => node.name === name && node.id !== 0);

/** The original takes 0 for a missing number, and so changes the quorum. */
function required(options: Arguments['options'], letter: string): number {
  if (options[letter] === undefined) throw new Error(`no votes specified: give -${letter} <votes>`);
  return Number(options[letter]);
}

/** Applies `-t`. The work ends with the process. */
async function within({ options }: Arguments, work: Promise<void>): Promise<void> {
  const limitMs = Math.min(1000 * integerOf(options['t']), 2 ** 31 - 1);
  let timer: NodeJS.Timeout | undefined;
  await new Promise((resolve, reject) => {
    if (limitMs > 0)
      timer = setTimeout(reject, limitMs, new ToolError('Timed-out waiting for cluster', undefined, TIMED_OUT));
    work.then(resolve, reject);
  }).finally(() => clearTimeout(timer));
}

async function listNodes(cman: CmanClient, args: Arguments): Promise<string[]> {
  const names = namesOf(args);
  const nodes = (await nodesOf(cman)).filter(({ name }) => names.length === 0 || names.includes(name));
  const wanted = args.options['F']?.split(',');
  if (wanted === undefined) return nodeLines(nodes, 'a' in args.options);
  const lineOf = async ({ id, name, state, addresses, votes }: ListedNode): Promise<string> => {
    const [, word, letter] = STATES[state];
    const exp = id === 0 ? 0 : await cman.expectedVotesOf(id);
    const addr = addresses.map(addressText).join();
    const fields = new Map(Object.entries({ id, name: printable(name), type: letter, addr, votes, exp, state: word }));
    return spaced(wanted.flatMap((field) => fields.get(field) ?? []));
  };
  return Promise.all(byId(nodes).map(lineOf));
}

async function version({ options, words }: Arguments, context: ToolContext): Promise<void> {
  const { protocol, configuration } = await ask(context, "can't get version", (cman) => cman.version());
  if (!('r' in options)) return context.out(`${protocol} config ${configuration}\n`);
  const force = words.includes('force');
  const caller = { daemon: () => context.daemon, io: { err: (line: string) => context.err(causeLine(line)) } };
  try {
    if ('S' in options) await withControl(context.daemon, (control) => control.reload(force ? { force } : {}));
    else (await pushClusterConfig(caller, { allowDown: true, force })).notes.forEach(caller.io.err);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    throw new ToolError('cman_tool: Error loading configuration in corosync/cman', error);
  }
}

function untilReady({ options }: Arguments, context: ToolContext): Promise<void> {
  return ask(context, 'Error waiting for the cluster', (cman) => wait(cman, 'q' in options), followService);
}

async function joinAndWait(args: Arguments, context: ToolContext): Promise<void> {
  const waits = 'w' in args.options || 'q' in args.options;
  if (!waits && integerOf(args.options['t']) > 0) throw new Error('timeout is only appropriate with wait');
  await join(args.options, context.daemon);
  if (waits) await untilReady(args, context);
}

function leave({ options, words }: Arguments, context: ToolContext): Promise<void> {
  const work = async (cman: CmanClient): Promise<void> => {
    const closed = new Promise((resolve) => cman.onClose(resolve));
    await cman.leave({ isRemoved: words.includes('remove'), isForced: words.includes('force') });
    if ('w' in options) await closed;
  };
  return ask(context, 'Error leaving cluster', work, followService);
}

/** As in the original, a node that cannot be killed does not change the exit code. */
async function kill(args: Arguments, context: ToolContext): Promise<void> {
  const names = namesOf(args);
  if (names.length === 0) throw new Error('No node name specified\n');
  await ask(context, 'kill node failed', async (cman) => {
    for (const name of names) {
      const node = await named(cman, name);
      if (node === undefined) context.err(`Can't kill node ${name} : ${NO_SUCH_NODE}\n`);
      else
        await cman.killNode(node.id).catch((error: unknown) => {
          if (!(error instanceof CmanError)) throw error;
          context.err(`kill node failed: ${errnoText(error)}\n${causeLine(error)}`);
        });
    }
  });
}
