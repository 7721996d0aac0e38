import { readFile } from 'node:fs/promises';
import { text as readText } from 'node:stream/consumers';
import {
  CommandError,
  CommandExit,
  done,
  editClusterFile,
  messageOf,
  printable,
  withControl,
  withJson,
} from 'chorale/sdk/cli';
import type { Command, CommandContext, JsonOption } from 'chorale/sdk/cli';
import { FencingText } from './fencing-text.js';
import type { FencedNode, PlugKey } from './fencing-text.js';
import { readMetadata } from './metadata.js';

interface PushOptions extends JsonOption {
  readonly allowDown?: true;
  readonly force?: true;
}

interface AddOptions extends PushOptions {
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
        'exists it changes only what is given, so "chorale fence add NAME --plug NODE=PLUG" adds a node that has joined later.',
    )
    .argument('<name>', 'a name for the device')
    .argument('[agent]', 'its agent, such as fence_apc; see "chorale fence agents"')
    .argument('[key=value...]', "the agent's parameters")
    .option(
      '--plug <node=plug>',
      'a node that it fences, with its plug, or NODE alone if it has no plugs; repeatable',
      collect,
    )
    .option('--password-file <file>', 'read the password from this file, or with - from standard input')
    .option('--password-parameter <key>', 'the parameter that gets this password', 'password')
    .action((name: string, agent: string | undefined, words: string[], options: AddOptions) =>
      add(context, name, agent === undefined ? [] : [agent, ...words], options),
    );
  withPushOptions(fence.command('remove'))
    .summary('remove a fence device on all nodes')
    .description(
      'Deletes a device and its methods from corosync.conf, and pushes the file. The last device takes the service with it.',
    )
    .argument('<name>', 'the name of the device')
    .option('--node <node>', "remove only this node's plug; repeatable", collect)
    .action(async (name: string, options: PushOptions & { readonly node?: readonly string[] }) => {
      const nodes = options.node?.map(await nodeFinder(context));
      let isLoaded = true;
      await push(context, options, (file) => {
        if (file.agentOf(name) === undefined)
          throw new CommandError(CommandExit.FAILED, `there is no fence device ${name}: see "chorale fence status"`);
        isLoaded = file.remove(name, nodes);
      });
      if (!isLoaded)
        context.io.err('Warning: the cluster has no fencing now, so the work of a hung node can run twice.');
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
    .option('--force', 'push although the file is unsafe');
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
  const reserved = parameters.find(([key]) => ['name', 'agent', 'plug', 'port'].includes(key));
  if (reserved !== undefined)
    throw usage(`${reserved[0]} is no parameter of the device: give plugs with --plug NODE=PLUG`);
  const fields = [...(agent === undefined ? [] : [['agent', agent] as const]), ...parameters].map(
    ([key, value]) => [key, storedValue(key, value)] as const,
  );
  const find = await nodeFinder(context);
  const plugs = (options.plug ?? []).map((word) => {
    const [node = '', ...plug] = word.split('=');
    return [find(node), word.includes('=') ? storedValue('plug', plug.join('=')) : ''] as const;
  });
  if (new Set(plugs.map(([{ nodeId }]) => nodeId)).size < plugs.length)
    throw usage('--plug names a node twice: keep one');
  const agentsKey = agent === undefined ? undefined : await plugKeyOf(agent);
  await push(context, options, (file) => {
    const known = file.agentOf(name);
    if (known === undefined && (agent === undefined || plugs.length === 0))
      throw usage(`${name} is a new device: give its agent, and --plug NODE=PLUG for each node that it fences`);
    if (known !== undefined && agent !== undefined && known !== agent)
      throw usage(`${name} has the agent ${known}: remove it first, or choose another name`);
    file.setDevice(name, fields);
    const plugKey = file.plugKeyOf(name) ?? agentsKey ?? 'plug';
    for (const [node, plug] of plugs) file.setPlug(name, node, plug, plugKey);
  });
  done(context.io, options, `${name} is configured on all nodes; test it with "chorale fence check"`);
}

/** Older agents know only `port`, and would ignore `plug`. The push reports an agent that is missing. */
async function plugKeyOf(agent: string): Promise<PlugKey | undefined> {
  const names = (await readMetadata(agent).catch(() => undefined))?.parameters.map(({ name }) => name);
  return names?.includes('port') && !names.includes('plug') ? 'port' : undefined;
}

async function push(context: CommandContext, options: PushOptions, edit: (file: FencingText) => void): Promise<void> {
  const change = (text: string): string => {
    const file = new FencingText(text);
    edit(file);
    return file.text;
  };
  const reply = await editClusterFile(context, change, options);
  for (const note of reply?.notes ?? []) context.io.err(printable(note));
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

/** The value as the bytes of the file. */
function storedValue(key: string, value: string): string {
  if (!/^[A-Za-z][\w-]*$/.test(key)) throw usage('the name of a parameter has only letters, digits, _ and -');
  if (value === '') throw usage(`${key} is empty: give a value`);
  if (/[{\p{Cc}]|^[\s:]|[\s:]$/u.test(value))
    throw usage(
      `corosync.conf cannot hold this ${key}, which has "{", a control character, or a space or ":" at an end; for a password, use password_script`,
    );
  return Buffer.from(value).toString('latin1');
}

async function readPassword({ io }: CommandContext, file: string): Promise<string> {
  if (file === '-' && io.stdin.isTTY) throw usage('a terminal would show the password: use a pipe or a file');
  try {
    const text = await (file === '-' ? readText(io.stdin) : readFile(file, 'utf8'));
    // Editors add a byte order mark and line ends.
    return text.replace(/^\uFEFF|[\r\n]+$/g, '');
  } catch (error) {
    throw new CommandError(CommandExit.FAILED, `cannot read the password: ${messageOf(error)}`);
  }
}
