import { createInterface } from 'node:readline/promises';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { printedConditions } from 'chorale/sdk/internal';
import {
  CommandError,
  CommandExit,
  callerOf,
  done,
  followService,
  printable,
  show,
  tableLines,
  withControl,
  withExamples,
  withJson,
  withService,
  type Command,
  type CommandContext,
  type CommandFamily,
  type CommandIo,
  type JsonOption,
} from 'chorale/sdk/cli';
import { SaError, SaErrorCode } from 'chorale/sdk/library';
import { openFence, type FenceClient, type FenceStatus, type PortStatus } from '../client.js';
import { conditionsOf, isUnprotected } from '../warnings.js';
import { addAgents } from './agent-commands.js';
import { addDeviceCommands } from './device-commands.js';
import { awaitFencing, parseDlmRequest } from './dlm.js';
import { historyLines, statusLines } from './lines.js';
import { planRecovery } from './recovery.js';

const fenceFamily: CommandFamily = (program, context) => {
  const fence = program
    .command('fence')
    .summary('fencing (STONITH)')
    .description(
      'Shows and controls the fence service, chorale/fence, which switches failed nodes off before their work moves.',
    );
  withExamples(fence, [
    ['Test all devices without switching anything:', ['chorale fence check']],
    ['Let the cluster go on after you have switched a node off by hand:', ['chorale fence ack n3']],
  ]);
  addShowing(fence, context);
  addDeviceCommands(fence, context);
  addSwitching(fence, context);
  addDevices(fence, context);
  addAgents(fence, context);
  addDlm(fence, context);
};

export default Object.assign(fenceFamily, { planRecovery });

function addShowing(fence: Command, { io, daemon, finish }: CommandContext): void {
  withJson(fence.command('status', { isDefault: true }))
    .summary('nodes, pending fencing and devices (the default)')
    .description('Shows the state of each node and device. It exits with 4 if there is a warning.')
    .action(async (json: JsonOption) => {
      const status = await withService(daemon(), openFence, (client) => client.status());
      const { conditions, warnings } = printedConditions(conditionsOf(status));
      // oxlint-disable-next-line no-unused-vars -- the conditions include the quorum's warnings
      const { quorumWarnings, ...fields } = status;
      const printed = { ...fields, conditions, warnings };
      show(io, json, printed, () => statusLines(status, warnings, io.style).join('\n'));
      if (warnings.length > 0) finish(CommandExit.UNHEALTHY);
    });
  withJson(fence.command('history'))
    .summary('past fencing')
    .description('Shows the last 500 events, oldest first. The history lasts as long as one node runs.')
    .action(async (json: JsonOption) => {
      const [events, { nodes }] = await withService(daemon(), openFence, (client) =>
        Promise.all([client.history(), client.status()]),
      );
      show(io, json, events, () => historyLines(events, nodes, io.style).join('\n'));
    });
}

function addSwitching(fence: Command, context: CommandContext): void {
  const { io } = context;
  withJson(fence.command('node'))
    .summary('fence a node now')
    .description("Runs the node's fence methods from another node, and waits for the result.")
    .argument('<node>', 'its name or id')
    .option('--since <seconds>', 'the time of its failure, in seconds since 1970: a later fencing is not repeated')
    .action(async (node: string, options: JsonOption & { readonly since?: string }) => {
      const since = options.since === undefined ? undefined : new Date(1000 * Number(options.since));
      if (since !== undefined && !(since.getTime() >= 0))
        throw new CommandError(CommandExit.USAGE, '--since takes a number of seconds since 1970');
      if (!options.json) io.err(`fencing ${node} ...`);
      await withAgents(context, (client) => client.fence(node, { by: callerOf('fence'), ...(since && { since }) }));
      done(io, options, `${node} is fenced`);
    });
  withJson(fence.command('unfence'))
    .summary("enable a node's fabric ports")
    .description(
      "Runs the node's unfence devices. On a node that was fenced and kept running, it also lets that node work again.",
    )
    .argument('[node]', 'its name or id; default: this node')
    .action(async (node: string | undefined, json: JsonOption) => {
      await withAgents(context, (client) => client.unfence(node));
      done(io, json, `${node ?? 'this node'} is unfenced`);
    });
  withJson(fence.command('ack'))
    .summary('declare that a node is off')
    .description(
      'Ends the wait for a node that you have switched off by hand, also without the fence service. If it still runs, its work ' +
        'will run twice.',
    )
    .argument('<node>', 'its name or id')
    .option('-y, --yes', 'do not ask on a terminal')
    .action(async (node: string, options: JsonOption & { readonly yes?: true }) => {
      if (!options.yes && io.stdin.isTTY) await confirm(io, node);
      if (!(await acknowledge(context, node)))
        io.err('This node is not quorate. If other nodes are, they still wait: acknowledge there too.');
      done(io, options, `${node} counts as fenced`);
    });
}

function addDevices(fence: Command, context: CommandContext): void {
  const { io, finish } = context;
  withJson(fence.command('list'))
    .summary("a device's ports and their aliases")
    .description('Asks a device, or each one, for its ports. It exits with 1 if one cannot list them.')
    .argument('[device]', 'its name; default: all devices')
    .action(async (device: string | undefined, json: JsonOption) => {
      const ports = await withAgents(context, async (client) => {
        const portsOf = async (name: string) => (await client.ports(name)).map((port) => ({ device: name, ...port }));
        if (device !== undefined) return portsOf(device);
        const skip = (error: unknown): [] => {
          if (!(error instanceof SaError) || error.code !== SaErrorCode.ERR_FAILED_OPERATION) throw error;
          io.err(printable(error.advice));
          finish(CommandExit.FAILED);
          return [];
        };
        const { devices } = await client.status();
        return (await Promise.all(devices.map(({ name }) => portsOf(name).catch(skip)))).flat();
      });
      const rows = ports.map(({ device: name, port, alias }) => [name, port, alias].map(printable));
      show(io, json, ports, () => tableLines(['device', 'port', 'alias'], rows, io.style).join('\n'));
    });
  withJson(fence.command('check'))
    .summary('test every device, without switching anything')
    .description(
      "Asks every device, from this node, for the status of each node's port. It exits with 1 if one fails, a port is not listed or belongs to two nodes, or a node has no method.",
    )
    .action(async (json: JsonOption) => {
      const ports: PortStatus[] = [];
      const problems = await withAgents(context, async (client) => {
        const status = await client.status();
        for (const { name, methods } of status.nodes) {
          if (!json.json && methods.length > 0) io.err(`checking ${printable(name)} ...`);
          if (methods.length > 0) ports.push(...(await client.portStatus(name)));
        }
        return [...status.problems, ...portProblems(ports, status)];
      });
      const rows = ports.map(({ node, method, device, status }) => [node, method, device, status].map(printable));
      show(io, json, { ports, problems }, () =>
        [
          ...tableLines(['node', 'method', 'device', 'status'], rows, io.style),
          ...problems.map((text) => `${io.style.yellow('!')} ${printable(text)}`),
        ].join('\n'),
      );
      if (problems.length > 0) finish(CommandExit.FAILED);
    });
}

function addDlm(fence: Command, context: CommandContext): void {
  const { io } = context;
  fence
    .command('dlm')
    .summary("dlm_controld's fence agent")
    .description(
      'The command dlm_chorale runs this; name it in dlm.conf as "fence_all dlm_chorale". It reads the lines node=ID and fail_time=SECONDS from standard input, and waits until that node is fenced. It requests the fencing if the service has seen no failure.',
    )
    .action(async () => {
      const request = parseDlmRequest(io.stdin.isTTY ? '' : await readText(io.stdin));
      const progress = (line: string): void => io.err(printable(line));
      await withAgents(context, (client) => awaitFencing(client, request, { sleep, progress }));
    });
}

function portProblems(ports: readonly PortStatus[], fencing: FenceStatus): string[] {
  return fencing.nodes.flatMap((one) => {
    const { name, state, isOnRing } = one;
    if (isUnprotected(one, fencing)) return [`${name} has no fence method`];
    return ports
      .filter(({ node }) => node === name)
      .flatMap(({ device, status, error }) => {
        if (status === 'error') return [`${name}: ${error!}`];
        // An agent reports success for a port that is off already.
        const isWrong = status === 'off' && isOnRing && state === 'member';
        return isWrong
          ? [`${name} runs, but its port on ${device} is off: check the port's name, and that it is switched on`]
          : [];
      });
  });
}

/** Returns whether this node is quorate. A node can wait for another one that the fence service does not know as a victim. */
async function acknowledge(context: CommandContext, node: string): Promise<boolean> {
  const { status, quorum } = await withControl(context.daemon(), (control) => control.overview());
  const tellNode = (): Promise<unknown> => withControl(context.daemon(), (control) => control.acknowledge(node));
  if (!status.services.some(({ service }) => service === 'fence')) await tellNode();
  else
    await withAgents(context, (client) =>
      client.acknowledge(node, { by: callerOf('fence') }).catch((error: unknown) => {
        if (!(error instanceof SaError && error.code === SaErrorCode.ERR_NOT_EXIST)) throw error;
        return tellNode().catch(() => Promise.reject(error));
      }),
    );
  return quorum.quorate;
}

async function confirm(io: CommandIo, node: string): Promise<void> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  io.err(`If ${node} is not off, two nodes will run its work, and shared storage may be destroyed.`);
  const answer = await terminal.question(`Is ${node} off? Type "yes": `).finally(() => terminal.close());
  if (answer.trim() !== 'yes') throw new CommandError(CommandExit.FAILED, 'nothing was acknowledged');
}

/** Agents have their own timeouts, which are longer than that of a command. */
function withAgents<T>({ daemon }: CommandContext, work: (client: FenceClient) => Promise<T>): Promise<T> {
  return followService(daemon(), openFence, work);
}
