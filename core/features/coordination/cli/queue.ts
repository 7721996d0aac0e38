import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { InvalidArgumentError, Option, type Command } from 'commander';
import { plainJson } from '../../../base/plain-json.js';
import { printable } from '../../../base/printable.js';
import type { Job, QueueStats, Value } from '../client/index.js';
import type { CommandContext, CommandFamily, CommandIo } from '../../../client/command/command-io.js';
import { failed } from '../../../client/command/context.js';
import { checkSeparator, runGuarded } from './guarded-command.js';
import {
  countOption,
  done,
  positive,
  show,
  withExamples,
  withJson,
  type CountOption,
  type JsonOption,
} from '../../../client/command/options.js';
import { needForce } from '../../../client/command/input.js';
import { sum } from '../../../base/sum.js';
import { tableLines } from '../../../client/command/table.js';
import { jsonArgument } from './json-argument.js';
import { withCluster } from './with-cluster.js';

/** The jobs that `add` has in flight. */
const WINDOW = 256;
/** The time from SIGTERM to SIGKILL for the command of a job that is lost. */
const GRACE_MS = 1000;
const COUNTS = ['ready', 'delayed', 'active', 'failed'] as const;

interface AddOptions extends JsonOption {
  readonly type: 'string' | 'json';
  readonly delay?: number;
  readonly attempts?: number;
  readonly backoff?: number;
  readonly ackTimeout?: number;
}

/** `chorale queue`. */
export const queueFamily: CommandFamily = (program, context) => {
  const queue = program
    .command('queue')
    .summary('add, process and inspect the jobs of durable work queues')
    .description(
      'Works with the queues that programs use as cluster.queue(name). A queue exists while it has jobs or workers.',
    );
  withExamples(queue, [
    [
      'Add a job, and process jobs with a script on any node:',
      ['chorale queue add mail anna', 'chorale queue work mail -- ./send.sh'],
    ],
    [
      'Look at the jobs that were set aside, and try them again:',
      ['chorale queue failed mail', 'chorale queue retry mail all'],
    ],
  ]);
  addListing(queue, context);
  addProducing(queue, context);
  addConsuming(queue, context);
  addRepairing(queue, context);
};

function addListing(queue: Command, { io, daemon }: CommandContext): void {
  withJson(queue.command('list', { isDefault: true }))
    .summary('list the queues with the numbers of their jobs')
    .description('Lists the queues with their numbers of ready, delayed, active and failed jobs, and of idle workers.')
    .action(async (options: JsonOption) => {
      const queues = await withCluster(daemon(), (cluster) => cluster.queues());
      const columns = [
        { title: 'name' },
        ...[...COUNTS, 'idle workers'].map((title) => ({ title, right: true as const })),
      ];
      const row = (one: QueueStats): string[] => [
        printable(one.name),
        ...COUNTS.map((state) => `${one[state]}`),
        `${one.idleWorkers}`,
      ];
      show(
        io,
        options,
        queues,
        () => tableLines(columns, queues.map(row), io.style).join('\n') || 'no queue has jobs or workers',
      );
    });
  withJson(queue.command('failed'))
    .summary('list the jobs that were set aside')
    .description('Lists the jobs that have no attempt left, each with the error of its last attempt.')
    .argument('<queue>', 'the name of the queue')
    .addOption(countOption('only this many, oldest first'))
    .action(async (name: string, options: JsonOption & CountOption) => {
      const jobs = await withCluster(daemon(), (cluster) => cluster.queue(name).failed({ limit: options.count }));
      const entries = jobs.map(({ data, ...rest }) => ({ ...rest, ...dataJson(data) }));
      const lines = (): string[] =>
        jobs.map(({ id, attempts, error, data }) =>
          printable(`${id}  ${dataText(data)}  attempt ${attempts}: ${error}`),
        );
      show(io, options, entries, () => lines().join('\n') || 'no failed jobs');
    });
}

function addProducing(queue: Command, { io, daemon }: CommandContext): void {
  withJson(queue.command('add'), 'one JSON object per job')
    .summary('add jobs')
    .description('Adds jobs, and prints the id of each when it is on the disks of a majority of the nodes.')
    .argument('<queue>', 'the name of the queue')
    .argument('[data...]', 'one job per argument (default: one per line of standard input)')
    .addOption(new Option('-t, --type <type>', 'how to read the data').choices(['string', 'json']).default('string'))
    .option('--delay <seconds>', 'deliver the jobs no sooner than after this time', milliseconds)
    .option('--attempts <number>', 'set a job aside after this many failed attempts (default: no limit)', positive)
    .option('--backoff <seconds>', 'the delay before the second attempt, which then doubles (default: 1)', milliseconds)
    .option('--ack-timeout <seconds>', 'fail an attempt that takes longer (default: no limit)', milliseconds)
    .action(async (name: string, texts: string[], options: AddOptions) => {
      const { type, delay: delayMs, attempts: maxAttempts, backoff: backoffMs, ackTimeout: ackTimeoutMs } = options;
      const given = texts.map((text) => parse(text, type));
      await withCluster(daemon(), async (cluster) => {
        const jobs = cluster.queue(name, { maxAttempts, backoffMs, ackTimeoutMs });
        const pending: Promise<void>[] = [];
        let hasFailed = false;
        try {
          for await (const data of given.length > 0 ? given : linesAs(io, type)) {
            if (hasFailed) break;
            const added = jobs.add(data, { delayMs }).then(({ id }) => show(io, options, { id }, () => `${id}`));
            added.catch(() => (hasFailed = true));
            if (pending.push(added) > WINDOW) await pending.shift();
          }
        } finally {
          // Every job that was added is printed, also if another has failed.
          await Promise.allSettled(pending);
        }
        await Promise.all(pending);
      });
    });
}

function addConsuming(queue: Command, { io, daemon }: CommandContext): void {
  const consume = (name: string, count: number | undefined, work: (job: Job) => Promise<void>): Promise<void> =>
    withCluster(daemon(), async (cluster) => {
      let taken = 0;
      for await (const job of cluster.queue(name).take({ signal: io.untilInterrupted() })) {
        await work(job);
        if (++taken === count) return;
      }
    });
  withJson(queue.command('take'), 'one JSON object per job')
    .summary('print jobs and remove them')
    .description('Prints jobs as they come, until Ctrl-C. A job is done when it has been printed.')
    .argument('<queue>', 'the name of the queue')
    .addOption(countOption('exit after this many jobs'))
    .action((name: string, options: JsonOption & CountOption) =>
      consume(name, options.count, async (job) => {
        const { id, attempt, data } = job;
        const line = options.json ? plainJson({ id, attempt, ...dataJson(data) }) : printable(dataText(data));
        // A job that nobody could read, as with a closed pipe, must not count as done.
        await new Promise<void>((resolve, reject) =>
          process.stdout.write(`${line}\n`, (error) => (error ? reject(error) : resolve())),
        );
        await job.done();
      }),
    );
  queue
    .command('work')
    .summary('run a command for each job')
    .usage('[options] <queue> -- <command...>')
    .description(
      "Runs the command for one job after the other, until Ctrl-C. The job's data is on its standard input, and CHORALE_JOB_ID and " +
        'CHORALE_JOB_ATTEMPT are set. The job is done if the command exits with 0, and is retried otherwise.',
    )
    .argument('<queue>', 'the name of the queue')
    .argument('<command...>', 'the command and its arguments, after --')
    .addOption(countOption('exit after this many attempts'))
    .action((name: string, words: string[], options: CountOption, self: Command) => {
      checkSeparator(self, words);
      const warn = (text: string): void => io.err(`chorale: ${text}`);
      return consume(name, options.count, async (job) => {
        const environment = { ...process.env, CHORALE_JOB_ID: `${job.id}`, CHORALE_JOB_ATTEMPT: `${job.attempt}` };
        const input = job.data instanceof Uint8Array ? job.data : dataText(job.data);
        const code = await runGuarded(words, { environment, input, stop: job.signal, graceMs: GRACE_MS, warn });
        if (job.signal.aborted) return warn((job.signal.reason as Error).message);
        if (code === 0) return job.done({ timeoutMs: Infinity });
        warn(`job ${job.id}, attempt ${job.attempt}: ${words[0]!} exited with ${code}`);
        await job.fail(`${words[0]!} exited with ${code}`, { timeoutMs: Infinity });
      });
    });
}

function addRepairing(queue: Command, { io, daemon }: CommandContext): void {
  const counted = (count: number): string => `${count} ${count === 1 ? 'job' : 'jobs'}`;
  const actions = [
    [
      'retry',
      'queue failed jobs again',
      'Queues jobs that were set aside again, with a new count of attempts.',
      'queued again',
    ],
    ['drop', 'remove failed jobs', 'Removes jobs that were set aside.', 'removed'],
  ] as const;
  for (const [action, summary, description, result] of actions) {
    const command = withJson(queue.command(action));
    if (action === 'drop') command.option('--force', 'needed for "all"');
    command
      .summary(summary)
      .description(description)
      .argument('<queue>', 'the name of the queue')
      .argument('<id>', 'the id of a failed job, or "all"', jobId)
      .action(async (name: string, id: number | 'all', options: JsonOption & { force?: true }) => {
        const count = await withCluster(daemon(), async (cluster) => {
          if (action === 'retry' || id !== 'all' || options.force) return cluster.queue(name)[action](id);
          const stats = await cluster.queue(name).stats();
          if (stats.failed > 0) needForce(`${counted(stats.failed)} of queue ${name} would be lost`, options);
          return 0;
        });
        if (count === 0 && id !== 'all') {
          const text = `the queue ${printable(name)} has no failed job ${id}: see "chorale queue failed"`;
          throw failed(text, 'NOT_FOUND');
        }
        done(io, options, `${counted(count)} ${result}`, { count });
      });
  }
  withJson(queue.command('clear'))
    .summary('remove all jobs of a queue')
    .description('Removes all jobs of a queue, whatever their state. Workers finish the jobs that they have.')
    .argument('<queue>', 'the name of the queue')
    .option('--force', 'needed unless the queue is empty')
    .action(async (name: string, options: JsonOption & { force?: true }) => {
      const count = await withCluster(daemon(), async (cluster) => {
        if (options.force) return cluster.queue(name).clear();
        const stats = await cluster.queue(name).stats();
        const jobs = sum(COUNTS.map((state) => stats[state]));
        if (jobs > 0) needForce(`${counted(jobs)} of queue ${name} would be lost`, options);
        return 0;
      });
      done(io, options, `${counted(count)} removed`, { count });
    });
}

async function* linesAs({ stdin }: CommandIo, type: AddOptions['type']): AsyncIterable<Value> {
  for await (const line of createInterface({ input: Readable.from(stdin), crlfDelay: Infinity })) {
    if (line !== '') yield parse(line, type);
  }
}

function parse(text: string, type: AddOptions['type']): Value {
  if (type !== 'json') return text;
  const shown = printable(text.slice(0, 60));
  return jsonArgument(
    text,
    `a job is not valid JSON (${shown}): correct it, or leave out --type for a string`,
  ) as Value;
}

function dataText(data: Value): string {
  if (data instanceof Uint8Array) return Buffer.from(data).toString('base64');
  return typeof data === 'string' ? data : JSON.stringify(data);
}

function dataJson(data: Value): object {
  return data instanceof Uint8Array ? { data: dataText(data), encoding: 'base64' } : { data };
}

/** Parses seconds. */
function milliseconds(text: string): number {
  if (/^(\d+\.?\d*|\.\d+)$/.test(text)) return Number(text) * 1000;
  throw new InvalidArgumentError('It must be a number of seconds.');
}

function jobId(text: string): number | 'all' {
  if (text === 'all') return text;
  if (/^[1-9]\d*$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new InvalidArgumentError('It must be the id of a job, or "all".');
}
