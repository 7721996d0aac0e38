import { followService, packageVersion, printable, userName, withService } from 'chorale/sdk/cli';
import { openResourceManager, type RequestResult, type ResourceManagerClient } from '../../../rgmanager/client.js';
import { localTargetOf } from '../../../rgmanager/socket/view.js';
import { RESULT_NUMBERS, fullNameOf, type ResultCode, type ServiceAction } from '../../../rgmanager/types.js';
import { CmanClient, NodeState, type NodeRecord } from '../../client.js';
import { causeLine, isDenied, isUnreachable, type Tool, type ToolContext } from './tool.js';

/** By their options, with the words that announce them. */
const ACTIONS: Readonly<Record<string, readonly [action: ServiceAction, announcement: string]>> = {
  e: ['enable', 'trying to enable'],
  d: ['disable', 'disabling'],
  s: ['stop', 'stopping'],
  R: ['restart', 'trying to restart'],
  r: ['relocate', 'relocate'],
  M: ['migrate', 'migrate'],
  Z: ['freeze', 'freezing'],
  U: ['unfreeze', 'unfreezing'],
  c: ['convalesce', 'convalescing'],
};

const RESULT_TEXTS: Readonly<Record<ResultCode, string>> = {
  success: 'Success',
  failure: 'Failure',
  aborted: 'Aborted; service failed',
  noService: 'Service does not exist',
  tryAgain: 'Temporary failure; try again',
  dependency: 'Operation violates dependency rule',
  invalid: 'Invalid operation for resource',
  noQuorum: 'Operation requires quorum',
  alreadyRunning: 'Service is already running',
  frozen: 'Failure: Service is frozen',
  nodeDown: 'Target node dead / nonexistent',
  fencing: 'Fencing operation pending; try again later',
  domain: 'Service not runnable',
  exclusive: 'Service not runnable: cannot run exclusive',
  originalOwner: 'Failed; service running on original owner',
  denied: 'Permission denied',
  warning: 'Warning; see system logs',
};

const LOCK_OPERATIONS: Readonly<Record<string, 'Lock' | 'Unlock' | 'Query'>> = { l: 'Lock', u: 'Unlock', S: 'Query' };

/** Ends the command with a line on standard output, where the original prints its errors, and with exit code 1. */
class Stop extends Error {}

export const clusvcadm: Tool = {
  usage: ['<option> [service] [-m member]', 'Controls the services of the resource manager.'],
  options: {
    e: ['<service>', 'enable it: on the member of -m, else on this node if possible'],
    F: ['', 'with -e: choose the node by the failover domain'],
    d: ['<service>', 'stop it until it is enabled'],
    s: ['<service>', 'stop it until the next change of the membership'],
    R: ['<service>', 'restart it on the same node'],
    r: ['<service>', 'stop it, and start it on another node'],
    M: ['<service>', 'migrate a running virtual machine to the member of -m'],
    Z: ['<service>', 'freeze it: no status checks, recovery or failover'],
    U: ['<service>', 'unfreeze it'],
    c: ['<service>', 'restart its failed non-critical resources'],
    m: ['<member>', 'the target node'],
    n: ['<member>', 'the same as -m'],
    l: ['', 'lock the cluster: no service starts'],
    u: ['', 'unlock it'],
    S: ['', 'show whether it is locked'],
    q: ['', 'print only errors'],
    v: ['', 'print the version'],
    h: ['', 'print this help'],
  },
  refuse(help, { out }) {
    out(help);
    return 1;
  },
  async run({ given, options, help }, loud) {
    const context = 'q' in options ? { ...loud, out: () => undefined } : loud;
    const { out, err } = context;
    // The first of these acts at once, whatever else is given.
    const [first = ''] = given.find(([letter]) => 'luSvh'.includes(letter)) ?? [];
    if (first in LOCK_OPERATIONS) return lock(LOCK_OPERATIONS[first]!, context);
    const [letter, service] = given.findLast(([one]) => one in ACTIONS) ?? [];
    const [, member] = given.findLast(([one]) => 'mn'.includes(one)) ?? [];
    if (member !== undefined && 'F' in options) {
      err("Cannot use '-F' with '-n' or '-m'\n");
      return 1;
    }
    if (first !== '' || letter === undefined) {
      out(first === 'v' ? `${packageVersion()}\n` : help);
      return Number(first !== 'v');
    }
    return act(letter, fullNameOf(service!), member, 'F' in options, context).catch((error) => stopped(error, context));
  },
};

async function act(
  letter: string,
  service: string,
  member: string | undefined,
  isByDomain: boolean,
  context: ToolContext,
): Promise<number> {
  const { out, err } = context;
  const [action, words] = ACTIONS[letter]!;
  if (action === 'migrate' && member === undefined) throw new Stop('Migration requires a target cluster member');
  const nodes = await nodesOf(context);
  const target = member === undefined ? undefined : findMember(nodes, member, context);
  if (action === 'migrate' && target!.state !== NodeState.MEMBER) throw new Stop(`'${target!.name}' is offline`);
  if (action === 'relocate' || action === 'migrate')
    out(`Trying to ${words} ${service}${target ? ` to ${target.name}` : ''}...`);
  else out(`${target ? `Member ${target.name}` : 'Local machine'} ${words} ${service}...`);
  const { code, text, owner } = await request(context, async (client) => {
    const isLocal = action === 'enable' && target === undefined && !isByDomain;
    const explanation = isLocal ? await client.explain(service).catch(() => undefined) : undefined;
    const node = target?.id ?? localTargetOf(await client.status(), explanation);
    return client.request(action, service, { node, by: caller() });
  });
  out(`${RESULT_TEXTS[code]}\n`);
  if (code === 'alreadyRunning') return 0;
  if (code !== 'success') err(causeLine(text));
  else if (action === 'enable' || action === 'relocate') {
    const name = printable(nodes.find(({ id }) => id === owner)?.name ?? 'unknown');
    out(`${target === undefined || target.id === owner ? '' : 'Warning: '}${service} is now running on ${name}\n`);
  }
  return RESULT_NUMBERS[code];
}

async function lock(operation: 'Lock' | 'Unlock' | 'Query', context: ToolContext): Promise<number> {
  let isLocked = operation === 'Lock';
  try {
    await nodesOf(context);
    const { code, text } = await request(context, async (client) => {
      if (operation !== 'Query') return client.request(isLocked ? 'lock' : 'unlock', '', { by: caller() });
      const { quorate, locked } = await client.status();
      isLocked = locked;
      return quorate ? { code: 'success', text: '' } : { code: 'noQuorum', text: 'this node is not quorate' };
    });
    if (code === 'success') {
      context.out(`Resource groups ${isLocked ? 'locked' : 'unlocked'}\n`);
      return 0;
    }
    context.err(causeLine(text));
  } catch (error) {
    stopped(error, context);
  }
  context.out(`${operation} operation failed\n`);
  return 1;
}

const caller = (): string => `${userName()} (clusvcadm)`;

function stopped(error: unknown, { out, err }: ToolContext): number {
  if (!(error instanceof Stop)) throw error;
  out(`${error.message}\n`);
  if (error.cause !== undefined) err(causeLine(error.cause));
  return 1;
}

async function nodesOf({ daemon }: ToolContext): Promise<NodeRecord[]> {
  const nodes = await withService(daemon, CmanClient.open, (cman) => cman.nodes()).catch((cause: unknown) => {
    throw new Stop('Could not connect to cluster service', { cause });
  });
  return nodes.filter(({ id }) => id !== 0);
}

function request(
  { daemon }: ToolContext,
  work: (client: ResourceManagerClient) => Promise<RequestResult>,
): Promise<RequestResult> {
  return followService(daemon, openResourceManager, work).catch((cause: Error) => {
    if (isUnreachable(cause)) throw new Stop('Could not connect to resource group manager', { cause });
    if (isDenied(cause)) return { code: 'denied', text: cause.message };
    throw cause;
  });
}

/** Without an exact match, the member whose name has the longest common beginning is meant. Sites rely on that for short names. */
function findMember(nodes: readonly NodeRecord[], wanted: string, { out }: ToolContext): NodeRecord {
  const exact = nodes.find(({ name }) => name.toLowerCase() === wanted.toLowerCase());
  if (exact !== undefined) return { ...exact, name: wanted };
  out(`'${wanted}' not in membership list\n`);
  for (let length = wanted.length; length > 0; length--) {
    const [closest, other] = nodes.filter(({ name }) => name.startsWith(wanted.slice(0, length)));
    if (other !== undefined) throw new Stop(`More than one possible match for '${wanted}' found`);
    if (closest === undefined) continue;
    out(`Closest match: '${closest.name}'\n`);
    return closest;
  }
  throw new Stop(`No matches for '${wanted}' found`);
}
