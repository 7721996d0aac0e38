import { CsError, CsErrorCode } from '../../base/errors.js';
import type { ConnectOptions } from '../../client/connect.js';
import { openSatellites } from '../../client/satellites/index.js';
import type { SatelliteInfo, SatellitesClient } from '../../client/satellites/index.js';
import { formatTime } from '../../log/line.js';
import { withService } from './context.js';
import { positive, show, withJson } from './options.js';
import type { JsonOption } from './options.js';
import { printable } from './printable.js';
import type { Style } from './style.js';
import type { CommandFamily } from './command-io.js';
import { tableLines } from './table.js';

export const satellitesFamily: CommandFamily = (program, { io, daemon }) => {
  const satellites = program
    .command('satellites')
    .summary('the nodes around the ring')
    .description('Lists satellites, and has some go to other ring nodes.');
  withJson(
    satellites
      .command('list', { isDefault: true })
      .summary('which there are, and the ring node of each (also without "list")')
      .description(
        'Lists the satellites of the cluster, and the ring node that each is linked to. It works on ring nodes that take satellites, ' +
          'and on satellites.',
      ),
  ).action(async (json: JsonOption) => {
    const all = await withService(daemon(), open, (client) => client.list());
    show(io, json, all, () => textOf(all, io.style));
  });
  satellites
    .command('move')
    .argument('[satellite...]', 'their node ids; all satellites if there are none', several)
    .option('--from <node>', 'only those of this ring node: before it is stopped, for instance', positive)
    .option('--to <node>', 'the ring node to go to; if not given, each to the one with the fewest', positive)
    .summary('have satellites go to other ring nodes')
    .description(
      'Has satellites go to other ring nodes; their programs do not notice. Without satellites and nodes, as many go as it takes for ' +
        'all ring nodes to have the same number.',
    )
    .action(async (ids: readonly number[], { from, to }: { readonly from?: number; readonly to?: number }) => {
      const wanted = { satellites: ids, ...(from !== undefined && { from }), ...(to !== undefined && { to }) };
      const asked = await withService(daemon(), open, (client) => client.move(wanted));
      io.out(asked === 0 ? 'all are where they should be' : `${asked} go elsewhere: see chorale satellites`);
    });
};

/** Collects a variadic argument. */
function several(text: string, before: readonly number[] = []): readonly number[] {
  return [...before, positive(text)];
}

async function open(where: ConnectOptions): Promise<SatellitesClient> {
  try {
    return await openSatellites(where);
  } catch (error) {
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_NOT_SUPPORTED) throw error;
    const text =
      'this node takes no satellites: write a "satellites" section into its configuration and start it again';
    throw new CsError('ERR_NOT_SUPPORTED', text);
  }
}

function textOf(satellites: readonly SatelliteInfo[], style: Style): string {
  if (satellites.length === 0) return 'there are no satellites';
  const columns = [
    { title: 'nodeid', right: true },
    { title: 'name' },
    { title: 'address' },
    { title: 'parent', right: true },
    { title: 'state' },
    { title: 'since' },
  ] as const;
  const rows = satellites.map(({ nodeId, name, address, parent, state, since }) => [
    style.bold(`${nodeId}`),
    printable(name),
    address,
    `${parent}`,
    state === 'attached' ? style.green(state) : style.yellow(state),
    formatTime(since.getTime(), 'on'),
  ]);
  return tableLines(columns, rows, style).join('\n');
}
