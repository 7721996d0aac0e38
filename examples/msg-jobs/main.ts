import { Command } from 'commander';
import { B_01_01, SA_TIME_END, SA_TIME_ONE_SECOND } from 'chorale/sdk';
import { CreationFlags, MsgLibrary, OpenFlags } from 'chorale/msg';
import type { Msg, MsgQueue } from 'chorale/msg';

/** The job queue is persistent: it outlives workers and nodes. */
const JOBS = 'jobs';
const ATTRIBUTES = {
  creationFlags: CreationFlags.PERSISTENT,
  size: Array<number>(4).fill(1_000_000),
  retentionTime: 0n,
};
const TIMEOUT = 30n * SA_TIME_ONE_SECOND;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (data: Uint8Array): string => new TextDecoder().decode(data);

const program = new Command('jobs')
  .description('A work queue: add jobs on any node, and process each once on any node.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host');

function connect(): Promise<Msg> {
  return new MsgLibrary(program.opts<{ instance?: string }>()).initialize({}, B_01_01);
}

/** Opens the queue for reading, which only one worker can do at a time. */
function openJobs(msg: Msg): Promise<MsgQueue> {
  return msg.queueOpen(JOBS, ATTRIBUTES, OpenFlags.CREATE, TIMEOUT);
}

program
  .command('add <job...>')
  .description('add a job')
  .option('--urgent', 'queue it ahead of normal jobs')
  .action(async (words: string[], { urgent }: { urgent?: true }) => {
    const msg = await connect();
    await msg.messageSend(JOBS, { priority: urgent ? 0 : 3, data: bytes(words.join(' ')) }, TIMEOUT);
    console.log('added');
    await msg.finalize();
  });

program
  .command('ask <job...>')
  .description('submit a job and wait for the result')
  .action(async (words: string[]) => {
    const msg = await connect();
    const { message } = await msg.messageSendReceive(JOBS, { priority: 0, data: bytes(words.join(' ')) }, TIMEOUT);
    console.log(text(message.data));
    await msg.finalize();
  });

program
  .command('status')
  .description('print how many jobs wait')
  .action(async () => {
    const msg = await connect();
    const { usage, closeTime } = await msg.queueStatusGet(JOBS);
    const waiting = usage.reduce((sum, { numberOfMessages }) => sum + numberOfMessages, 0);
    console.log(`${waiting} waiting, ${closeTime === 0n ? 'a worker is there' : 'no worker'}`);
    await msg.finalize();
  });

program
  .command('work')
  .description('process jobs; this example prints them')
  .option('--jobs <number>', 'exit after this many jobs; 0 only creates the queue')
  .action(async ({ jobs }: { jobs?: string }) => {
    const msg = await connect();
    const queue = await openJobs(msg);
    console.log('ready');
    for (let left = Number(jobs ?? Infinity); left > 0; left--) {
      const { message, senderId } = await queue.messageGet(SA_TIME_END);
      console.log(`doing: ${text(message.data)}`);
      if (senderId !== 0n) await msg.messageReply({ data: bytes(`done: ${text(message.data)}`) }, senderId, TIMEOUT);
    }
    await msg.finalize();
  });

program.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
