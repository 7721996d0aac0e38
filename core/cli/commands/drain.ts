import { KNOWN_GROUPS, hasGroup } from '../../base/known-groups.js';
import { printable } from '../../base/printable.js';
import { ControlClient } from '../../client/control-client.js';
import { nodeIdOf } from '../../services/cmap/cli/cluster-nodes.js';
import type { CommandContext, CommandFamily } from '../../client/command/command-io.js';
import { answerWithin, failed, followService, timeoutOf, withControl } from '../../client/command/context.js';
import { done, seconds, withExamples, withJson, type JsonOption } from '../../client/command/options.js';
import type { MaintenanceReply } from '../../client/protocol/maintenance.js';
import type { Overview } from '../../client/protocol/overview.js';

/** A reason that has not changed is repeated at this interval. */
const REPEAT_MS = 10_000;
/** The daemon replies to a waiting drain well within this time. */
const REPLY_MS = 1000;
const NO_ANSWER = 'the daemon does not respond, so the node is not drained: see its log';
const NODE_ARGUMENT = ['[node]', 'its name, id or address (default: this node)'] as const;

interface DrainOptions extends JsonOption {
  readonly wait?: number;
  readonly startCheck: boolean;
}

/** `chorale node drain` and `chorale node resume`. */
export const drainFamily: CommandFamily = (node, context) => {
  const command = withJson(
    node
      .command('drain')
      .summary('wait until a node may be stopped, and move its workloads')
      .description(
        'Checks that the daemon could start again, waits until quorum and every service can go on without the node, and moves the workloads that the services ' +
          'run there. Drained nodes count as gone, so the command may run on all hosts at once. The drain ends when the daemon ' +
          'restarts. The command refuses if waiting cannot help, and interrupting it cancels the drain. It does not move ' +
          "Pacemaker's resources.",
      )
      .argument(...NODE_ARGUMENT)
      .option('--no-start-check', 'also drain a node that could not start again, as one with a broken disk')
      .option('--wait <seconds>', 'give up after this time (default: no limit)', seconds),
  ).action((name: string | undefined, options: DrainOptions) => drain(name, options, context));
  withExamples(command, [['A rolling reboot, started on all hosts:', ['chorale node drain && reboot']]]);
  withJson(
    node
      .command('resume')
      .summary('end the drain of a node')
      .description('Ends a drain without a restart. The node counts again, and accepts workloads.')
      .argument(...NODE_ARGUMENT),
  ).action(async (name: string | undefined, options: JsonOption) => {
    const { nodeId } = await targetOf(name, context);
    await withControl(context.daemon(), (control) => control.maintain({ kind: 'resume', nodeId }));
    done(context.io, options, `Node ${nodeId} is in service.`, { nodeId });
  });
};

async function targetOf(name: string | undefined, { daemon }: CommandContext): Promise<Overview & { nodeId: number }> {
  const overview = await withControl(daemon(), (control) => control.overview());
  if (overview.parent !== undefined)
    throw failed('this is a satellite, which needs no drain: stop it, or run the command on a ring node');
  if (!overview.status.services.some(({ service }) => service === 'maintenance')) {
    throw failed('this daemon has no maintenance service: name this node in the command on another one');
  }
  return { ...overview, nodeId: name === undefined ? overview.status.nodeId : await nodeIdOf(daemon(), name) };
}

async function drain(name: string | undefined, options: DrainOptions, context: CommandContext): Promise<void> {
  const { nodeId, groups } = await targetOf(name, context);
  const { keepsWorkloads } = await followService(context.daemon(), ControlClient.connect, (control) =>
    untilDrained(control, nodeId, options, context),
  );
  const notes = [
    ...(keepsWorkloads ? ['It runs Corosync or has no maintenance service, so its workloads were not moved.'] : []),
    ...(hasGroup(groups, KNOWN_GROUPS.pacemakerController)
      ? ['Pacemaker\'s resources were not moved: Pacemaker does that when it stops, or with "pcs node standby".']
      : []),
  ];
  const text = `Node ${nodeId} is drained, and may be stopped. A restart ends the drain, or "chorale node resume ${nodeId}".`;
  done(context.io, options, [text, ...notes].join('\n'), { nodeId, notes });
}

async function untilDrained(
  control: ControlClient,
  nodeId: number,
  { wait = Infinity, startCheck }: DrainOptions,
  { io, daemon }: CommandContext,
): Promise<MaintenanceReply> {
  const start = performance.now();
  for (let shown = { text: '', atMs: 0 }; ;) {
    const reply = await answerWithin(
      timeoutOf(daemon()) + REPLY_MS,
      control.maintain({ kind: 'drain', nodeId, skipsStartCheck: !startCheck }),
      NO_ANSWER,
    );
    if (reply.waiting === undefined) return reply;
    const text = printable(reply.waiting || 'the members are being asked');
    const atMs = performance.now() - start;
    if (atMs >= wait * 1000)
      throw failed(`node ${nodeId} is not drained after ${wait} s, and stays in service: ${text}`);
    if (text === shown.text && atMs - shown.atMs < REPEAT_MS) continue;
    shown = { text, atMs };
    io.err(`Waiting (${Math.round(atMs / 1000)} s): ${text}`);
  }
}
