import { printable } from '../../base/printable.js';
import { CsError, CsErrorCode } from '../../base/errors.js';
import type { ConnectOptions } from '../../client/connect.js';
import { openSatellites } from '../client/index.js';
import type { SatelliteInfo, SatellitesClient } from '../client/index.js';
import { formatTime } from '../../log/line.js';
import { withService } from '../../command/context.js';
import { positive, show, withJson } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import type { Style } from '../../command/style.js';
import type { CommandFamily } from '../../command/command-io.js';
import { tableLines } from '../../command/table.js';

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
    .action(async (ids: readonly number[], { from, to }: { readonly from?: number; readonly to?: number }) => {
      const wanted = { satellites: ids, ...(from !== undefined && { from }), ...(to !== undefined && { to }) };
      const asked = await withService(daemon(), open, (client) => client.move(wanted));
      io.out(asked === 0 ? 'no satellite needs to move' : `moving ${asked}: see chorale satellites`);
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
    const text = 'this node does not accept satellites: add a "satellites" section to its configuration and restart it';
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
