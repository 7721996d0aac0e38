import { CsError, CsErrorCode } from '../../../base/errors.js';
import { openCfg, type CfgClient, type NodeState } from '../client/index.js';
import { nodeIdOf, readNodes } from '../../cmap/cli/cluster-nodes.js';
import { failed, usage, withService, type DaemonChoice } from '../../../client/command/context.js';
import { done, show, withJson, type JsonOption } from '../../../client/command/options.js';
import type { Style } from '../../../client/command/style.js';
import type { CommandContext, CommandFamily } from '../../../client/command/command-io.js';
import { right, tableLines, tableOf } from '../../../client/command/table.js';
import type { Command } from 'commander';

/** `chorale cfg`, the equivalent of corosync-cfgtool. */
export const cfgFamily: CommandFamily = (program, context) => {
  const cfg = program
    .command('cfg')
    .summary('show nodes and links; reload, kill or shut down daemons')
    .description('Shows nodes and links, and controls the local daemon or all daemons, like corosync-cfgtool.');
  addQueries(cfg, context);
  addActions(cfg, context);
};

/** A node with its name, as `chorale cfg nodes --json` prints it. */
interface NamedNode extends NodeState {
  readonly name: string | null;
  readonly local: boolean;
}

function addQueries(cfg: Command, { io, daemon }: CommandContext): void {
  withJson(
    cfg
      .command('rings')
      .alias('links')
      .summary('show the status of the local links')
      .description('Shows each link of this node with its address, and whether each node is connected over it.')
      .argument('[link]', 'only the link with this number or address'),
  ).action(async (wanted: string | undefined, json: JsonOption) => {
    const { links, nodes } = await withService(daemon(), openCfg, async (client) => ({
      links: await client.ringStatus(),
      nodes: await readStates(client, daemon()),
    }));
    const found = links.filter(
      ({ link, address }) => wanted === undefined || wanted === `${link}` || wanted === address,
    );
    if (found.length === 0 && wanted !== undefined) {
      const known = links.map(({ link, address }) => `${link} (${address})`).join(', ');
      throw usage(`there is no link ${wanted}: this node has ${known}`);
    }
    const data = found.map((link) => ({
      ...link,
      nodes: nodes.map(({ nodeId, name, local, links: theirs }) => {
        return { nodeId, name, local, enabled: theirs[link.link]!.enabled, connected: theirs[link.link]!.connected };
      }),
    }));
    show(io, json, data, () => {
      const blocks = found.map((link) => [
        `${io.style.bold(`link ${link.link}`)} at ${link.address}: ${link.status}`,
        ...linkRows(link.link, nodes, io.style),
      ]);
      return blocks.map((block) => block.join('\n')).join('\n\n');
    });
  });
  withJson(
    cfg
      .command('nodes')
      .summary('show all nodes and the state of their links')
      .description('Shows every node of the nodelist: whether it is reachable, and its links.'),
  ).action(async (json: JsonOption) => {
    const nodes = await withService(daemon(), openCfg, (client) => readStates(client, daemon()));
    const data = nodes.map((node) => ({ ...node, links: usedLinks(node) }));
    show(io, json, data, () => nodeRows(nodes, io.style).join('\n'));
  });
  withJson(
    cfg.command('address').description('print the addresses of a node').argument('<node>', 'node id or name'),
  ).action(async (node: string, json: JsonOption) => {
    const nodeId = await nodeIdOf(daemon(), node);
    const addresses = await withService(daemon(), openCfg, (client) => client.nodeAddresses(nodeId));
    show(io, json, { nodeId, addresses }, () => addresses.join(' '));
  });
}

function addActions(cfg: Command, { io, daemon }: CommandContext): void {
  withJson(
    cfg
      .command('reload')
      .summary('reload the configuration on all nodes')
      .description(
        'Makes every node reload its own corosync.conf and apply the settings that can change at run time. Returns when the ' +
          'local node has reloaded. A node whose file has errors keeps its configuration.',
      ),
  ).action(async (json: JsonOption) => {
    await withService(daemon(), openCfg, (client) => client.reload());
    done(io, json, 'the configuration is reloaded on this node, and a reload is requested on all others');
  });
  withJson(cfg.command('reopen-logs').description('reopen the log files after log rotation')).action(
    async (json: JsonOption) => {
      await withService(daemon(), openCfg, (client) => client.reopenLogs());
      done(io, json, 'the log files are reopened');
    },
  );
  withJson(
    cfg
      .command('kill')
      .summary('kill the daemon of a node')
      .description('Kills the daemon of a node without a graceful leave. The other nodes see a failure.')
      .argument('<node>', 'node id or name')
      .option('--reason <text>', 'the reason that the node logs', 'Killed by chorale cfg kill'),
  ).action(async (node: string, { reason, ...json }: JsonOption & { reason: string }) => {
    const nodeId = await nodeIdOf(daemon(), node);
    await withService(daemon(), openCfg, (client) => client.killNode(nodeId, reason));
    done(io, json, `node ${nodeId} is being killed`, { nodeId });
  });
  withJson(
    cfg
      .command('shutdown')
      .summary('shut down the local daemon if its cfg clients agree')
      .description(
        'Asks the programs that track cfg, such as Pacemaker, for permission, and shuts down the local daemon if none refuses.',
      )
      .option('--force', 'shut down even if a program refuses'),
  ).action(async ({ force, ...json }: JsonOption & { force?: true }) => {
    await withService(daemon(), openCfg, (client) => shutDown(client, force === true));
    done(io, json, 'the daemon is leaving the ring and shutting down');
  });
}

async function shutDown(client: CfgClient, force: boolean): Promise<void> {
  try {
    // The daemon may exit before it can respond.
    const gone = client.ended.then(() => undefined);
    await Promise.race([client.tryShutdown(force ? 'regardless' : 'request'), gone]);
  } catch (error) {
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_BUSY) throw error;
    const text = 'a program that tracks cfg refused the shutdown or timed out. Stop it first, or use --force';
    throw failed(text, error.spec);
  }
}

async function readStates(client: CfgClient, choice: DaemonChoice): Promise<NamedNode[]> {
  const [known, local] = await Promise.all([readNodes(choice), client.localNode()]);
  const ids = [...known.keys()].sort((a, b) => a - b);
  const states = await Promise.all(ids.map((nodeId) => client.nodeStatus(nodeId)));
  return states.map((state) => ({
    ...state,
    name: known.get(state.nodeId)?.name ?? null,
    local: state.nodeId === local,
  }));
}

function linkRows(link: number, nodes: readonly NamedNode[], style: Style): string[] {
  const stateOf = ({ connected, enabled }: NodeState['links'][number]): string =>
    connected ? style.green('connected') : style.red(enabled ? 'disconnected' : 'disabled');
  return tableOf(nodes, style, [
    [right('nodeid'), ({ nodeId }) => nodeId],
    ['name', ({ name }) => name ?? '-'],
    ['state', ({ local, links }) => (local ? 'this node' : stateOf(links[link]!))],
  ]);
}

function nodeRows(nodes: readonly NamedNode[], style: Style): string[] {
  const columns = [right('nodeid'), 'name', 'state', right('link'), 'address', 'link state', right('mtu')];
  const rows = nodes.flatMap((node) => {
    const { nodeId, name, local, reachable } = node;
    const state = local ? 'this node' : reachable ? style.green('reachable') : style.red('unreachable');
    const head = [`${nodeId}`, name ?? '-', state];
    const used = usedLinks(node);
    if (used.length === 0) return [[...head, '', '', '', '']];
    return used.map(({ link, enabled, connected, mtu, source, destination }, i) => [
      ...(i === 0 ? head : ['', '', '']),
      `${link}`,
      [source, destination].filter((address) => address !== '').join(' to ') || '-',
      `${enabled ? 'enabled' : 'disabled'}, ${connected ? 'connected' : 'disconnected'}`,
      mtu > 0 ? `${mtu}` : '-',
    ]);
  });
  return tableLines(columns, rows, style);
}

/** A response always has eight link slots, used or not. */
function usedLinks({ links }: NodeState) {
  return links.map((state, link) => ({ link, ...state })).filter(({ enabled, source }) => enabled || source !== '');
}
