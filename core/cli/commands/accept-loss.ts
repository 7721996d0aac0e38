import type { CommandFamily } from '../../client/command/command-io.js';
import { withControl } from '../../client/command/context.js';
import { done, withExamples, withJson, type JsonOption } from '../../client/command/options.js';

export const acceptLossFamily: CommandFamily = (program, { io, daemon }) => {
  const command = withJson(
    program
      .command('accept-loss')
      .summary('let a service go on without the nodes that it waits for')
      .description(
        'Lets a service that waits for missing nodes go on with the latest state of the nodes that are present. Changes that ' +
          'only the missing nodes have are lost; for a durable service, even if those nodes return. Empty their state directories before they start again, or they could serve the old state. ' +
          'The node must be quorate. On a node whose state belongs to another cluster, the command discards that state if the other nodes are serving.',
      )
      .argument('<service>', 'the service that "chorale status" names, such as coordination or ckpt')
      .option(
        '--keep',
        'if the members have states of different clusters and none serves, keep that of this node and discard the others',
      ),
  ).action(async (service: string, options: JsonOption & { keep?: boolean }) => {
    done(io, options, await withControl(daemon(), (control) => control.acceptLoss(service, options.keep)));
  });
  withExamples(command, [
    [
      'Go on with the only node that is left, after powering off the others',
      ['chorale quorum expected 1', 'chorale accept-loss coordination'],
    ],
  ]);
};
