import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'chorale';
import { flushAndExit } from 'chorale/sdk/library';
import { Command } from 'commander';

const JOB_MS = 3000;

const program = new Command('jobs')
  .description('A work queue: add jobs on any node, and do each on any node.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host');

program
  .command('add <job...>')
  .description('add a job')
  .action(async (words: string[]) => {
    const cluster = await connect(program.opts());
    await cluster.queue('jobs').add(words.join(' '));
    console.log('added');
    await cluster.close();
  });

program
  .command('status')
  .description('print how many jobs there are')
  .action(async () => {
    const cluster = await connect(program.opts());
    const { ready, delayed, active } = await cluster.queue('jobs').stats();
    console.log(`${ready + delayed} waiting, ${active} in progress`);
    await cluster.close();
  });

program
  .command('work')
  .description('do jobs until Ctrl-C')
  .action(async () => {
    const cluster = await connect(program.opts());
    // The job in progress is finished first.
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void cluster.close());
    for await (const job of cluster.queue<string>('jobs').take()) {
      console.log(`doing: ${job.data} (attempt ${job.attempt})`);
      await sleep(JOB_MS);
      await job.done({ timeoutMs: Infinity });
      console.log(`done: ${job.data}`);
    }
  });

program.parseAsync().catch((error: Error) => {
  console.error(error.message);
  void flushAndExit(1);
});
