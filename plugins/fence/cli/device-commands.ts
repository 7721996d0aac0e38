import {
  CommandError,
  CommandExit,
  done,
  editClusterConfig,
  messageOf,
  printable,
  withControl,
  withJson,
  MAX_FILE_BYTES,
  readFileUpTo,
  readUpTo,
  withService,
  type Command,
  type CommandContext,
  type ConfigText,
  type JsonOption,
} from 'chorale/sdk/cli';
import { decodeText } from 'chorale/sdk/internal';
import { isSecretParameter } from 'chorale/sdk/engine';
import { VOUCHED } from '../agents/arguments.js';
import { hasStatus, type AgentMetadata } from '../agents/metadata.js';
import { openFence } from '../client.js';
import { failoverText } from './failover-text.js';
import { FencingText, type FencedNode, type PlugOptions } from './fencing-text.js';
import { firstAnswerWarnings } from './first-answers.js';
import { findAgent, readMetadata } from './metadata.js';

interface PushOptions extends JsonOption {
  readonly allowDown?: true;
  readonly force?: true;
}

interface AddOptions extends PushOptions, PlugOptions {
  readonly vouch?: true;
  readonly plug?: readonly string[];
  readonly passwordFile?: string;
  readonly passwordParameter: string;
}

const usage = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);
const collect = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

/** The commands that edit the fencing of a managed corosync.conf. */
export function addDeviceCommands(fence: Command, context: CommandContext): void {
  withPushOptions(fence.command('add'))
    .summary('add or change a fence device on all nodes')
    .description(
      'Writes a device and its plugs into corosync.conf, loads the fence service, and pushes the file. For a device that ' +
        'exists it changes only what is given, so "chorale fence add NAME --plug NODE=PLUG" adds a node that has joined later. ' +
        'Another agent replaces that of the device, also while a fencing is stuck.',
    )
    .argument('<name>', 'a name for the device')
    .argument('[agent]', 'its agent, such as fence_apc; see "chorale fence agents"')
    .argument('[key=value...]', "the agent's parameters")
    .option(
      '--plug <node=plug>',
      'a node that it fences, with its plug, or NODE alone if it has no plugs; repeatable',
      collect,
    )
    .option('--also', "it must switch together with the node's last device, as a second power supply")
    .option('--instead', "it is tried when the node's other devices have failed")
    .option('--vouch', 'you have tested that it cuts the nodes off; needed for an agent without the action "status"')
    .option('--unfence', 'each node opens its port at its start, although the metadata does not ask for that')
    .option('--password-file <file>', 'read the password from this file, or with - from standard input')
    .option('--password-parameter <key>', 'the parameter that gets this password', 'password')
    .action((name: string, agent: string | undefined, words: string[], options: AddOptions) =>
      add(context, name, agent === undefined ? [] : [agent, ...words], options),
    );
  withPushOptions(fence.command('remove'))
    .summary('remove a fence device on all nodes')
    .description(
      'Deletes a device and its plugs from corosync.conf, and pushes the file. The last device takes the service with it, so it cannot be removed while a node waits to be fenced.',
    )
    .argument('<name>', 'the name of the device')
    .option('--node <node>', "remove only this node's plug; repeatable", collect)
    .action(async (name: string, options: PushOptions & { readonly node?: readonly string[] }) => {
      const nodes = options.node?.map(await nodeFinder(context));
      let isLoaded = true;
      await push(context, options, await readAgents(context), (file) => {
        if (file.device(name) === undefined)
          throw new CommandError(CommandExit.FAILED, `there is no fence device ${name}: see "chorale fence status"`);
        isLoaded = file.remove(name, nodes);
      });
      if (!isLoaded)
        context.io.err(
          'Warning: the cluster has no fencing now, so applications with agents move from a lost node only after "chorale fence ack".',
        );
      done(
        context.io,
        options,
        `${name} ${nodes === undefined ? 'is removed' : `no longer fences ${options.node!.join(', ')}`}`,
      );
    });
}

function withPushOptions(command: Command): Command {
  return withJson(command)
    .option('--allow-down', 'go on although a node is down')
    .option('--force', 'push although a node loses a device, or the file is unsafe');
}

async function add(
  context: CommandContext,
  name: string,
  words: readonly string[],
  options: AddOptions,
): Promise<void> {
  if (!/^\w[\w.-]*$/.test(name)) throw usage('the name of a device has only letters, digits, _, . and -');
  const agent = words[0]?.includes('=') === false ? words[0] : undefined;
  const parameters = words.slice(agent === undefined ? 0 : 1).map(pairOf);
  if (options.passwordFile !== undefined)
    parameters.push([options.passwordParameter, await readPassword(context, options.passwordFile)]);
  if (options.vouch) parameters.push([VOUCHED, 'yes']);
  if (options.also && options.instead) throw usage('give either --also or --instead');
  if ((options.also || options.instead || options.unfence) && options.plug === undefined)
    throw usage('--also, --instead and --unfence apply to nodes: name each with --plug');
  const reserved = parameters.find(([key]) => ['name', 'agent', 'plug', 'port'].includes(key));
  if (reserved !== undefined)
    throw usage(`${reserved[0]} is no parameter of the device: give plugs with --plug NODE=PLUG`);
  const fields = [...(agent === undefined ? [] : [['agent', agent] as const]), ...parameters].map(
    ([key, value]) => [key, checkedValue(key, value)] as const,
  );
  const find = await nodeFinder(context);
  const plugs = (options.plug ?? []).map((word) => {
    const [node = '', ...plug] = word.split('=');
    return [find(node), word.includes('=') ? checkedValue('plug', plug.join('=')) : ''] as const;
  });
  if (new Set(plugs.map(([{ nodeId }]) => nodeId)).size < plugs.length)
    throw usage('--plug names a node twice: keep one');
  const needsEvidence = plugs.length > 0 || parameters.some(([key]) => !isSecretParameter(key) && key !== VOUCHED);
  const agents = await readAgents(context, agent);
  await push(context, options, agents, (file) => {
    const known = file.device(name)?.agent;
    if (known === undefined && (agent === undefined || plugs.length === 0))
      throw usage(`${name} is a new device: give its agent, and --plug NODE=PLUG for each node that it fences`);
    const isReplaced = known !== undefined && agent !== undefined && known !== agent;
    if (isReplaced) file.replaceAgent(name, agent);
    file.setDevice(name, fields);
    const isFirst = file.devices.length === 1;
    for (const [node, plug] of plugs) file.setPlug(name, node, plug, options);
    // With --also, the method's other device can give the evidence.
    if ((needsEvidence || isReplaced) && (isFirst || !options.also) && !file.isVouched(name))
      assertStatus(agent ?? known!, agents);
  });
  // The command's timeout applies to each request, because it may be shorter than the whole wait.
  const readStatus = () => withService(context.daemon(), openFence, (client) => client.status());
  const warnings = await firstAnswerWarnings(name, readStatus).catch((error: unknown) => [messageOf(error)]);
  for (const text of warnings) context.io.err(`Warning: ${printable(text)}`);
  const times = await readStatus().then(
    (status) => status.times,
    () => undefined,
  );
  const failover = times === undefined ? '' : `\n${failoverText(times)}`;
  done(context.io, options, `${name} is configured on all nodes; test it with "chorale fence check"${failover}`);
}

/** The push reports an agent that is missing. */
function assertStatus(agent: string, agents: ReadonlyMap<string, AgentMetadata>): void {
  const metadata = agents.get(agent);
  if (hasStatus(metadata) || metadata?.kind === 'heuristic' || findAgent(agent) === undefined) return;
  throw usage(
    `${agent} ${metadata === undefined ? 'gives no metadata' : 'has no action "status"'}, so the cluster cannot tell ` +
      'whether it reaches a node: test that its success means that the node is cut off, and then give --vouch',
  );
}

/** The metadata of the file's agents and of a new one. It is read ahead, because an edit cannot wait. */
async function readAgents(context: CommandContext, added?: string): Promise<Map<string, AgentMetadata>> {
  const agents = new Map<string, AgentMetadata>();
  const names = new Set(added === undefined ? [] : [added]);
  await editClusterConfig(context, (file) => {
    for (const { agent } of new FencingText(file, agents).devices) names.add(agent);
  });
  for (const name of names) {
    const metadata = await readMetadata(name).catch(() => undefined);
    if (metadata !== undefined) agents.set(name, metadata);
  }
  return agents;
}

async function push(
  context: CommandContext,
  options: PushOptions,
  agents: ReadonlyMap<string, AgentMetadata>,
  edit: (file: FencingText) => void,
): Promise<void> {
  let warnings: string[] = [];
  const change = (text: ConfigText): void => {
    const file = new FencingText(text, agents);
    edit(file);
    warnings = file.warnings.map((warning) => `Warning: ${warning}`);
  };
  const reply = await editClusterConfig(context, change, options);
  for (const note of [...(reply?.notes ?? []), ...warnings]) context.io.err(printable(note));
}

async function nodeFinder({ daemon }: CommandContext): Promise<(word: string) => FencedNode> {
  const { nodes } = await withControl(daemon(), (control) => control.overview());
  return (word) => {
    const node = nodes.find(({ name }) => name === word) ?? nodes.find(({ nodeId }) => `${nodeId}` === word);
    if (node !== undefined) return { nodeId: node.nodeId, name: node.name ?? '' };
    const names = nodes.map(({ name, nodeId }) => name ?? nodeId).join(', ');
    throw usage(`the cluster has no node ${word}; it has ${names}. Add the plug of a new node after its join`);
  };
}

/** No message quotes a value, which could be a password. */
function pairOf(word: string, at: number): [key: string, value: string] {
  const [, key, value] = /^([A-Za-z][\w-]*)=(.*)$/s.exec(word) ?? [];
  if (key === undefined) throw usage(`parameter ${at + 1} is not KEY=VALUE`);
  return [key, value!];
}

function checkedValue(key: string, value: string): string {
  if (!/^[A-Za-z][\w-]*$/.test(key)) throw usage('the name of a parameter has only letters, digits, _ and -');
  if (value === '') throw usage(`${key} is empty: give a value`);
  if (/[{\p{Cc}]|^[\s:]|[\s:]$/u.test(value))
    throw usage(
      `corosync.conf cannot hold this ${key}, which has "{", a control character, or a space or ":" at an end; for a password, use password_script`,
    );
  return value;
}

async function readPassword({ io }: CommandContext, file: string): Promise<string> {
  if (file === '-' && io.stdin.isTTY) throw usage('a terminal would show the password: use a pipe or a file');
  try {
    const text = decodeText(
      file === '-' ? await readUpTo(io.stdin, MAX_FILE_BYTES) : readFileUpTo(file, MAX_FILE_BYTES),
    );
    if (text.includes('\ufffd')) throw new Error('it is not UTF-8; save it in that encoding');
    // Editors add line ends.
    return text.replace(/[\r\n]+$/, '');
  } catch (error) {
    throw new CommandError(CommandExit.FAILED, `cannot read the password: ${messageOf(error)}`);
  }
}
