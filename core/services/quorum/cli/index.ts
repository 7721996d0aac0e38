import { Option, type Command } from 'commander';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { openQuorum } from '../client/index.js';
import type { VotequorumClient } from '../../votequorum/client/index.js';
import { nodeIdOf } from '../../cmap/cli/cluster-nodes.js';
import { failed, followService, withService } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import {
  countOption,
  done,
  show,
  votes,
  withJson,
  type CountOption,
  type JsonOption,
} from '../../../client/command/options.js';
import { counted } from '../../../client/command/short-number.js';
import { formatTime } from '../../../base/log-line.js';
import { decisions } from './decisions.js';
import {
  NODE_ORDERS,
  nodeRows,
  openVotes,
  readQuorum,
  statusLines,
  statusOf,
  type QuorumStatusOptions,
} from './status.js';
import { removeQdevice } from './qdevice.js';
import type { CommandFamily } from '../../../client/command/command-io.js';

/** `chorale quorum`, the equivalent of corosync-quorumtool. */
export const quorumFamily: CommandFamily = (program, { io, daemon, finish }) => {
  const quorum = program
    .command('quorum')
    .summary('show and change quorum and votes')
    .description('Shows and changes quorum and votes, like corosync-quorumtool.');
  withStatusOptions(
    quorum
      .command('status')
      .summary('show quorum, votes and members')
      .description('Shows quorum, votes and members. Exits with 0 if the node is quorate, and with 4 if it is not.'),
  ).action(async (options: QuorumStatusOptions & JsonOption) => {
    const status = await readQuorum(daemon());
    show(io, options, status, () => statusLines(status, options, io.style).join('\n'));
    if (!status.quorate) finish(CommandExit.UNHEALTHY);
  });
  withStatusOptions(quorum.command('nodes').description('list the members')).action(
    async (options: QuorumStatusOptions & JsonOption) => {
      const status = await readQuorum(daemon());
      show(io, options, status.nodes, () => nodeRows(status, options, io.style).join('\n'));
    },
  );
  withJson(
    quorum
      .command('expected')
      .summary('set the expected votes of the cluster')
      .description(
        'Sets expected votes on every node, until the nodes restart. Refused if the value is below the current total votes, ' +
          'or if this partition would lose quorum.',
      )
      .argument('<votes>', 'expected votes; quorum is more than half of them', votes),
  ).action(async (number: number, json: JsonOption) => {
    await withService(daemon(), openVotes, (client) => expectVotes(client, number));
    done(io, json, `${number} ${number === 1 ? 'vote is' : 'votes are'} expected`, { expectedVotes: number });
  });
  withJson(
    quorum
      .command('votes')
      .summary('set the votes of a node')
      .description('Sets the votes of a node, until it restarts.')
      .argument('<node>', 'node id or name')
      .argument('<votes>', 'the new number of votes', votes),
  ).action(async (node: string, number: number, json: JsonOption) => {
    const nodeId = await nodeIdOf(daemon(), node);
    await withService(daemon(), openVotes, (client) => client.setVotes(nodeId, number));
    done(io, json, `node ${nodeId} has ${counted(number, 'vote')}`, { nodeId, votes: number });
  });
  withStatusOptions(
    quorum
      .command('watch')
      .summary('print the quorum status at each change')
      .description('Prints quorum now and after each change of quorum or membership, until Ctrl-C.'),
    'one JSON object per change, as in "quorum status --json"',
  )
    .addOption(countOption('exit after this many reports, including the initial one'))
    .action((options: QuorumStatusOptions & JsonOption & CountOption) => {
      const stop = io.untilInterrupted();
      return followService(daemon(), openQuorum, async (client) => {
        let shown = 0;
        for await (const decision of decisions(client, stop)) {
          const status = await statusOf(daemon(), decision);
          const heading = io.style.bold(`${shown === 0 ? '' : '\n'}${formatTime(Date.now(), 'on')}`);
          show(io, options, status, () => [heading, ...statusLines(status, options, io.style)].join('\n'));
          if (++shown === options.count) break;
        }
      });
    });
  withJson(
    quorum
      .command('remove-qdevice')
      .summary('forcibly unregister the quorum device of this node')
      .description(
        'Unregisters the quorum device of this node unconditionally. This is dangerous if the device is still running, ' +
          'because it may assume that its vote counts.',
      )
      .requiredOption('--force', 'confirm that the device is no longer running'),
  ).action(async (json: JsonOption) => {
    const name = await removeQdevice(daemon());
    done(io, json, `the quorum device ${name} is unregistered`, { name });
  });
};

async function expectVotes(client: VotequorumClient, number: number): Promise<void> {
  try {
    await client.setExpectedVotes(number);
  } catch (error) {
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_INVALID_PARAM) throw error;
    const { totalVotes, expectedVotes } = await client.info();
    const text =
      `${number} votes cannot be expected: there are ${totalVotes} (${expectedVotes} are expected). ` +
      `Give at least ${totalVotes}, and fewer than ${2 * totalVotes} to keep this partition quorate`;
    throw failed(text, error.spec);
  }
}

function withStatusOptions(command: Command, json?: string): Command {
  return withJson(command, json)
    .option('--hex', 'node ids in hexadecimal')
    .addOption(new Option('-o, --order <by>', 'sort order of the nodes').choices(NODE_ORDERS).default('id'));
}
