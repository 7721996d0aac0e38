import { printedRings } from '../../../client/protocol/condition-views.js';
import { openRings } from '../client/index.js';
import type { CommandFamily } from '../../../client/command/command-io.js';
import { withService } from '../../../client/command/context.js';
import { show, withJson, type JsonOption } from '../../../client/command/options.js';
import { ringsText } from './rings-text.js';

export const ringsFamily: CommandFamily = (program, { io, daemon }) => {
  withJson(
    program
      .command('rings')
      .summary('show the rings of a cluster that has several')
      .description(
        'Shows the rings of the cluster with their nodes, gateways and round trips, the backlog of wide messages, refused peers, and ' +
          'whether this side has the majority of all rings.',
      ),
  ).action(async (json: JsonOption) => {
    const view = await withService(daemon(), openRings, (client) => client.status());
    show(io, json, printedRings(view), () => ringsText(view, io.style));
  });
};
