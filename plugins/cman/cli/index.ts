import {
  CommandError,
  CommandExit,
  addressText,
  done,
  followService,
  seconds,
  show,
  votes,
  withControl,
  withExamples,
  withJson,
  withService,
  type Command,
  type CommandContext,
  type CommandFamily,
  type DaemonChoice,
  type JsonOption,
} from 'chorale/sdk/cli';
import { CmanClient, CmanError } from '../index.js';
import { flagsOf, nodeJson, nodeLines, nodesOf, statusLines, statusOf } from './lines.js';
import { wait } from './wait.js';

/** The equivalent of cman_tool. */
const cmanFamily: CommandFamily = (program, context) => {
  const cman = program
    .command('cman')
    .summary('the Red Hat cluster suite’s membership')
    .description('Shows and changes the membership and quorum of chorale/cman, as cman_tool does.');
  withExamples(cman, [
    ['After cluster.conf has a larger config_version on every node:', ['chorale cman reload', 'chorale cman version']],
    [
      'Remove a node from the cluster permanently, so that the others need fewer votes:',
      ['chorale cman leave --remove'],
    ],
  ]);
  addShowing(cman, context);
  addChanges(cman, context);
  addLeaving(cman, context);
};

export default cmanFamily;

function addShowing(cman: Command, { io, daemon, finish }: CommandContext): void {
  withJson(
    cman
      .command('status', { isDefault: true })
      .summary('the cluster and this node in it (also without "status")')
      .description(
        'Shows the cluster, its votes, and this node, in the lines of "cman_tool status". Exits with 4 if it is not quorate.',
      ),
  ).action(async (json: JsonOption) => {
    const status = await asked(daemon(), statusOf);
    const { cluster, version, extra, own, isQuorate } = status;
    const data = {
      cluster: cluster.name,
      clusterId: cluster.id,
      configVersion: version.configuration,
      quorate: isQuorate,
      quorum: extra.quorum,
      expectedVotes: extra.expectedVotes,
      totalVotes: extra.totalVotes,
      flags: flagsOf(extra),
      node: nodeJson(own),
      addresses: extra.addresses.map(addressText),
    };
    show(io, json, data, () => statusLines(status).join('\n'));
    if (!isQuorate) finish(CommandExit.UNHEALTHY);
  });
  withJson(
    cman
      .command('nodes')
      .summary('all nodes, including non-members')
      .description(
        'Shows all nodes that are configured or were seen, in the columns of "cman_tool nodes": M is a member, X is not.',
      )
      .option('-a, --addresses', 'with their addresses'),
  ).action(async ({ addresses, json }: JsonOption & { readonly addresses?: true }) => {
    const nodes = await asked(daemon(), nodesOf);
    show(io, { ...(json && { json }) }, nodes.map(nodeJson), () => nodeLines(nodes, addresses === true).join('\n'));
  });
  withJson(cman.command('version').description('the version of the protocol, and of the configuration in use')).action(
    async (json: JsonOption) => {
      const version = await asked(daemon(), (client) => client.version());
      show(io, json, version, () => `${version.protocol} config ${version.configuration}`);
    },
  );
  cman
    .command('wait')
    .summary('wait until the node is a member')
    .description('Exits when this node is a member of the cluster, or with 1 when --for expires.')
    .option('-q, --quorum', 'and the members are quorate')
    .option('--for <seconds>', 'timeout', seconds)
    .action(({ quorum, for: timeout }: { readonly quorum?: true; readonly for?: number }) =>
      followService(daemon(), CmanClient.open, (client) => wait(client, quorum === true, timeout)),
    );
}

function addChanges(cman: Command, { io, daemon }: CommandContext): void {
  withJson(
    cman
      .command('reload')
      .summary('reload the configuration on all nodes')
      .description(
        'Reloads the configuration on all nodes. All apply it at the same moment, or none does: then the error names the node that ' +
          'cannot, and why.',
      )
      .option('--force', 'go on although work stops or data is lost'),
  ).action(async (json: JsonOption & { readonly force?: true }) => {
    await withControl(daemon(), (control) => control.reload(json));
    const { configuration } = await asked(daemon(), (client) => client.version());
    done(io, json, `version ${configuration} of the configuration is in use`, { configVersion: configuration });
  });
  withJson(
    cman
      .command('expected')
      .summary('set the votes the whole cluster should have')
      .description(
        'Sets expected votes on every node. Refused if this part of the cluster would not be quorate any more.',
      )
      .argument('<votes>', 'quorum is more than half of them', votes),
  ).action(async (number: number, json: JsonOption) => {
    await asked(daemon(), (client) => client.expectVotes(number));
    done(io, json, `${number} votes are expected`, { expectedVotes: number });
  });
  withJson(
    cman
      .command('votes')
      .summary('set the votes of a node')
      .argument('<votes>', 'its new votes', votes)
      .option('-n, --node <name>', 'its name or id (default: this node)'),
  ).action(async (number: number, { node, json }: JsonOption & { readonly node?: string }) => {
    const { name } = await asked(daemon(), async (client) => {
      const one = await nodeOf(client, node ?? '0');
      await client.setVotes(number, one.id);
      return one;
    });
    done(io, { ...(json && { json }) }, `${name} has ${number} votes`, { node: name, votes: number });
  });
}

/** The answer follows the handover, which the daemon limits. */
const LEAVE_TIMEOUT_S = 86_400;

function addLeaving(cman: Command, { io, daemon }: CommandContext): void {
  withJson(
    cman
      .command('leave')
      .summary('leave the cluster and stop the daemon')
      .description('Programs that listen to cman are asked first, and may refuse. The node then hands its work over.')
      .option('--remove', 'permanently: lowers the expected votes')
      .option('--force', 'ignore refusals by programs'),
  ).action(async ({ remove, force, json }: JsonOption & { readonly remove?: true; readonly force?: true }) => {
    const choice = { ...daemon(), timeout: daemon().timeout ?? LEAVE_TIMEOUT_S };
    await asked(choice, (client) => client.leave({ isRemoved: remove === true, isForced: force === true }));
    done(io, { ...(json && { json }) }, 'this node leaves the cluster');
  });
  withJson(
    cman
      .command('kill')
      .summary('stop the daemon of a node')
      .description('Stops the daemon of a node at once. It can be started again.')
      .argument('<node...>', 'names or ids'),
  ).action(async (wanted: string[], json: JsonOption) => {
    const names = await asked(daemon(), async (client) => {
      const nodes = await Promise.all(wanted.map((one) => nodeOf(client, one)));
      for (const { id } of nodes) await client.killNode(id);
      return nodes.map(({ name }) => name);
    });
    done(io, json, `${names.join(', ')}: killed`, { nodes: names });
  });
}

/** Runs requests against cman, and turns its errors into command errors. */
async function asked<T>(choice: DaemonChoice, work: (client: CmanClient) => Promise<T>): Promise<T> {
  try {
    return await withService(choice, CmanClient.open, work);
  } catch (error) {
    throw error instanceof CmanError ? new CommandError(CommandExit.FAILED, `cman: ${error.message}`) : error;
  }
}

async function nodeOf(client: CmanClient, which: string): ReturnType<CmanClient['node']> {
  const nodes = await client.nodes();
  const found = nodes.find(({ name }) => name === which) ?? nodes.find(({ id }) => `${id}` === which && id !== 0);
  if (found !== undefined) return found;
  if (which === '0') return client.node(0);
  const names = nodes.map(({ name }) => name).join(', ');
  throw new CommandError(CommandExit.FAILED, `there is no node "${which}"; there are ${names}`);
}
