import { Command } from 'commander';
import { MsgLibrary } from 'chorale/msg';
import { B_01_01, SA_TIME_ONE_SECOND } from 'chorale/sdk';
import { NAME, text } from './sessions.js';

const program = new Command('sessions')
  .description('Sends a request to the active session server.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host')
  .argument('<request...>', 'status, get ID, or put ID VALUE')
  .action(async (words: string[], options: { instance?: string }) => {
    const msg = await new MsgLibrary(options).initialize({}, B_01_01);
    const { message } = await msg.messageSendReceive(NAME, { data: words.join(' ') }, 10n * SA_TIME_ONE_SECOND);
    console.log(text(message.data));
    await msg.finalize();
  });

program.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
