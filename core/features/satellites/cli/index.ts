import { printable } from '../../../base/printable.js';
import { right, tableOf } from '../../../client/command/table.js';
import { openSatellites, type MoveSatellites, type SatelliteInfo } from '../client/index.js';
import { formatTime } from '../../../base/log-line.js';
import { withRemedy, withService } from '../../../client/command/context.js';
import { positive, show, withJson, type JsonOption } from '../../../client/command/options.js';
import type { Style } from '../../../client/command/style.js';
import type { CommandFamily } from '../../../client/command/command-io.js';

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
    .argument('[satellite...]', 'node ids (default: all satellites)', several)
    .option('--from <node>', 'only the satellites of this ring node, for example before stopping it', positive)
    .option('--to <node>', 'the new parent (default: the ring node with the fewest satellites)', positive)
    .summary('move satellites to other ring nodes')
    .description(
      'Moves satellites to other ring nodes, transparently to their programs. Without arguments or options, it balances the ' +
        'satellites evenly across the ring nodes.',
    )
    .action(async (ids: readonly number[], nodes: Pick<MoveSatellites, 'from' | 'to'>) => {
      const asked = await withService(daemon(), open, (client) => client.move({ ...nodes, satellites: ids }));
      io.out(asked === 0 ? 'no satellite needs to move' : `moving ${asked}: see chorale satellites`);
    });
};

/** Collects a variadic argument. */
function several(text: string, before: readonly number[] = []): readonly number[] {
  return [...before, positive(text)];
}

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
