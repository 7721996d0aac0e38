import { printable } from '../../../base/printable.js';
import { right, tableOf } from '../../../client/command/table.js';
import { openSatellites, type SatelliteInfo } from '../client/index.js';
import { formatTime } from '../../../base/log-line.js';
import { followService, timeoutOf, withRemedy, withService } from '../../../client/command/context.js';
import { show, withJson, type JsonOption } from '../../../client/command/options.js';
import type { Style } from '../../../client/command/style.js';
import type { CommandFamily } from '../../../client/command/command-io.js';
import { nodeIdOf } from '../../../services/cmap/cli/cluster-nodes.js';
import { move } from './move.js';

export const satellitesFamily: CommandFamily = (program, { io, daemon }) => {
  const satellites = program
    .command('satellites')
    .summary('list and move satellites')
    .description('Lists satellites, and moves them to other ring nodes.');
  withJson(
    satellites
      .command('list', { isDefault: true })
      .summary('list the satellites and their parents (the default)')
      .description(
        'Lists the satellites of the cluster, and the parent of each. It works on ring nodes that accept satellites, and on ' +
          'satellites.',
      ),
  ).action(async (json: JsonOption) => {
    const all = await withService(daemon(), open, (client) => client.list());
    show(io, json, all, () => textOf(all, io.style));
  });
  satellites
    .command('move')
    .argument('[satellite...]', 'names or node ids (default: all satellites)')
    .option('--from <node>', 'only the satellites of this ring node, for example before stopping it')
    .option('--to <node>', 'the new parent (default: the ring node with the fewest satellites)')
    .summary('move satellites to other ring nodes')
    .description(
      'Moves satellites to other ring nodes, transparently to their programs. Without arguments or options, it balances the ' +
        'satellites evenly across the ring nodes. It waits for the moves, and fails if a satellite that you have named stays.',
    )
    .action(async (names: readonly string[], { from, to }: { readonly from?: string; readonly to?: string }) => {
      const nodes = {
        ...(from !== undefined && { from: await nodeIdOf(daemon(), from) }),
        ...(to !== undefined && { to: await nodeIdOf(daemon(), to) }),
      };
      io.out(await followService(daemon(), open, (client) => move(client, names, nodes, timeoutOf(daemon()))));
    });
};

const open = withRemedy(
  openSatellites,
  'this node does not accept satellites: add a "satellites" section to its configuration and restart it',
);

function textOf(satellites: readonly SatelliteInfo[], style: Style): string {
  if (satellites.length === 0) return 'there are no satellites';
  return tableOf(satellites, style, [
    [right('nodeid'), ({ nodeId }) => style.bold(`${nodeId}`)],
    ['name', ({ name }) => printable(name)],
    ['address', ({ address }) => address],
    [right('parent'), ({ parent }) => parent],
    ['state', ({ state }) => (state === 'attached' ? style.green(state) : style.yellow(state))],
    ['since', ({ since }) => formatTime(since.getTime(), 'on')],
  ]).join('\n');
}
