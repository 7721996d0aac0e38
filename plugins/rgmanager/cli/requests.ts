import {
  CommandError,
  CommandExit,
  callerOf,
  printable,
  show,
  withJson,
  type Command,
  type CommandContext,
  type JsonOption,
} from 'chorale/sdk/cli';
import { nodeNameOf } from '../service-text.js';
import { fullNameOf, type ManagerEvent, type ManagerRequest, type ServiceAction } from '../types.js';
import { follow } from './connection.js';
import { eventLine } from './lines.js';

interface ActionCommand {
  readonly summary: string;
  readonly description: string;
  /** The syntax and the help of the argument for the target. */
  readonly node?: readonly [syntax: string, help: string];
}

const BEST_NODE = ['[node]', 'its name or id; default: the best node'] as const;

const COMMANDS: Readonly<Record<ServiceAction, ActionCommand>> = {
  enable: { summary: 'start a service', description: 'Starts a disabled or stopped service.', node: BEST_NODE },
  disable: {
    summary: 'stop a service until it is enabled',
    description: 'Stops a service, also across restarts of the cluster. It also ends the state "failed".',
  },
  stop: {
    summary: 'stop a service for now',
    description: 'Stops a service. It starts again at the next change of the membership.',
  },
  restart: { summary: 'restart a service in place', description: 'Stops a service and starts it on the same node.' },
  relocate: {
    summary: 'move a service to another node',
    description: 'Stops a service and starts it on another node.',
    node: BEST_NODE,
  },
  migrate: {
    summary: 'move a running virtual machine',
    description: 'Moves a virtual machine to another node without stopping it.',
    node: ['<node>', 'its name or id'],
  },
  freeze: {
    summary: 'leave a service alone, for maintenance',
    description: 'Suspends the status checks, recovery and failover of a service. It keeps running.',
  },
  unfreeze: { summary: 'manage a frozen service again', description: 'Resumes status checks, recovery and failover.' },
  convalesce: {
    summary: 'restart the failed parts of a service',
    description: 'Starts the non-critical resources that have failed in a partial service.',
  },
};

type Options = JsonOption & { readonly quiet?: true };

export function addRequests(family: Command, context: CommandContext): void {
  const add = (name: string, { summary, description }: ActionCommand): Command =>
    withJson(family.command(name)).summary(summary).description(description).option('-q, --quiet', 'print only errors');
  for (const [action, help] of Object.entries(COMMANDS) as [ServiceAction, ActionCommand][]) {
    const command = add(action, help).argument('<service>', 'its name; a virtual machine is vm:NAME');
    if (help.node !== undefined) command.argument(...help.node);
    command.action(() => request(context, command.opts<Options>(), action, ...command.args));
  }
  const lock = { summary: 'keep services from starting', description: 'No service starts on any node until "unlock".' };
  add('lock', lock).action((options: Options) => request(context, options, 'lock'));
  const unlock = { summary: 'let services start again', description: 'Ends the effect of "lock".' };
  add('unlock', unlock).action((options: Options) => request(context, options, 'unlock'));
}

async function request(
  context: CommandContext,
  options: Options,
  action: ManagerRequest['action'],
  service?: string,
  node?: string,
): Promise<void> {
  const { io, finish } = context;
  const progress =
    options.json || options.quiet ? undefined : (event: ManagerEvent) => io.err(eventLine(event, io.style));
  const [result, status] = await follow(context, async (client) => {
    // Read first, because the daemon may stop as soon as the request has ended.
    const before = await client.status();
    return [await client.request(action, service, { node, by: callerOf('rgmanager'), progress }), before] as const;
  });
  const isDone = result.code === 'success' || result.code === 'alreadyRunning';
  if (!options.json && !isDone) throw new CommandError(CommandExit.FAILED, printable(result.text));
  const shown = {
    ...(service !== undefined && { service: fullNameOf(service) }),
    ...result,
    ...(result.owner !== undefined && { ownerName: nodeNameOf(status, result.owner) }),
  };
  if (options.json || !options.quiet) show(io, options, shown, () => printable(result.text));
  if (!isDone) finish(CommandExit.FAILED);
}
