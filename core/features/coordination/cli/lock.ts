import { InvalidArgumentError, type Command } from 'commander';
import { printable } from '../../../base/printable.js';
import { ClusterError, type Candidate, type LockStatus } from '../client/index.js';
import type { CommandContext, CommandFamily } from '../../../client/command/command-io.js';
import { CommandError, usage } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { checkSeparator, runGuarded } from './guarded-command.js';
import { between, show, withExamples, withJson, type JsonOption } from '../../../client/command/options.js';
import { tableLines } from '../../../client/command/table.js';
import { withCluster } from './with-cluster.js';

const DEFAULT_GRACE_S = 0.25;
const MAX_GRACE_S = 600;
/** The time for the kernel to end the command's processes after SIGKILL. */
const KILL_MS = 250;

interface LockOptions extends JsonOption {
  readonly list?: true;
  readonly wait?: number;
  readonly nonblock?: true;
  readonly conflictExitCode: number;
  readonly grace: number;
}

/** `chorale lock`. */
export const lockFamily: CommandFamily = (program, context) => {
  const command = withJson(program.command('lock'), 'with --list, print JSON on one line')
    .summary('run a command while holding a cluster-wide lock')
    .usage('[options] <name> -- <command...>')
    .description(
      'Waits for the lock, runs the command with the fencing token in CHORALE_LOCK_TOKEN, and exits with its exit code. If the lock ' +
        'is lost or this process is killed, the command and all its descendants are ended before another holder starts. Processes ' +
        'that the command leaves behind are killed too.',
    )
    .argument('[name]', 'the name of the lock; with --list, a prefix')
    .argument('[command...]', 'the command and its arguments, after --')
    .option(
      '-w, --wait <seconds>',
      'give up after this time (default: --timeout if given, else no limit)',
      upTo(Infinity),
    )
    .option('-n, --nonblock', 'give up at once if the lock is held')
    .option('-E, --conflict-exit-code <code>', 'the exit code for giving up', between(0, 255), CommandExit.FAILED)
    .option(
      '--grace <seconds>',
      'the time from SIGTERM to SIGKILL when the lock is lost',
      upTo(MAX_GRACE_S),
      DEFAULT_GRACE_S,
    )
    .option('--list', 'list the locks and leaders with their holders and waiters')
    .action(async (name: string | undefined, words: string[], options: LockOptions, self: Command) => {
      if (options.list && words.length === 0) return list(context, name, options);
      if (options.list || name === undefined || words.length === 0) {
        throw usage('use "chorale lock NAME -- COMMAND", or "chorale lock --list"');
      }
      checkSeparator(self, words);
      context.finish(await run(context, name, words, options));
    });
  withExamples(command, [
    ['Run a migration on one node at a time:', ['chorale lock migration -- ./migrate.sh']],
    [
      'Skip a cron job while it runs on another node:',
      ['chorale lock --nonblock -E 0 backup -- /usr/local/bin/backup'],
    ],
    ['Show who holds which lock:', ['chorale lock --list']],
  ]);
};

function run({ io, daemon }: CommandContext, name: string, words: string[], options: LockOptions): Promise<number> {
  const graceMs = Math.ceil(options.grace * 1000);
  const timeoutMs = options.nonblock ? 0 : 1000 * (options.wait ?? daemon().timeout ?? Infinity);
  const warn = (text: string): void => io.err(`chorale: ${text}`);
  const program = `lock ${words[0]!.split('/').at(-1)!}`.slice(0, 60);
  return withCluster(
    daemon(),
    async (cluster) => {
      try {
        return await cluster.withLock(name, { timeoutMs, lockDelayMs: graceMs + KILL_MS }, ({ token, signal }) => {
          const environment = { ...process.env, CHORALE_LOCK_NAME: name, CHORALE_LOCK_TOKEN: `${token}` };
          return runGuarded(words, { environment, stop: signal, graceMs, warn });
        });
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        if (error.code === 'LOCK_LOST')
          throw new ClusterError(error.code, `the command was ended, because ${error.message}`);
        if (error.code !== 'TIMEOUT') throw error;
        if (options.conflictExitCode === CommandExit.OK) return CommandExit.OK;
        throw new CommandError(options.conflictExitCode, error.message, error.code);
      }
    },
    program,
  );
}

async function list({ io, daemon }: CommandContext, prefix: string | undefined, options: JsonOption): Promise<void> {
  const locks = await withCluster(daemon(), (cluster) => cluster.locks({ prefix }));
  const party = ({ nodeId, pid, program }: Candidate): string[] => [`${nodeId}`, `${pid}`, printable(program)];
  const rowsOf = ({ name, holder, lost, waiters }: LockStatus): string[][] => [
    [printable(name), lost ? 'lost' : 'holds', `${holder.token}`, ...party(holder)],
    ...waiters.map((waiter) => [printable(name), 'waits', '-', ...party(waiter)]),
  ];
  const numbers = ['token', 'nodeid', 'pid'].map((title) => ({ title, right: true as const }));
  const columns = [{ title: 'name' }, { title: 'state' }, ...numbers, { title: 'program' }];
  show(io, options, locks, () => tableLines(columns, locks.flatMap(rowsOf), io.style).join('\n') || 'no lock is held');
}

function upTo(max: number): (text: string) => number {
  return (text) => {
    if (/^(\d+\.?\d*|\.\d+)$/.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`It must be a number of seconds${max < Infinity ? `, at most ${max}` : ''}.`);
  };
}
