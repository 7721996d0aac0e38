import { A_01_01, DispatchFlags, SA_TIME_ONE_DAY, fromDate, fromMilliseconds } from 'chorale/sdk';
import type { SaTime } from 'chorale/sdk';
import { TimeType, TmrLibrary } from 'chorale/tmr';
import type { TimerAttributes } from 'chorale/tmr';
import { Command } from 'commander';

const program = new Command('reports')
  .description('Print a line when a report is due: every night, or every few seconds.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host');

/** Prints the report each time the timer expires, up to `times` times. */
async function report(attributes: TimerAttributes, title: string, times: number): Promise<void> {
  const tmr = await new TmrLibrary(program.opts<{ instance?: string }>()).initialize(
    {
      timerExpired: (_timerId, data, count) => {
        console.log(`${String(data)}: report ${count}`);
        if (count >= times) void tmr.finalize();
      },
    },
    A_01_01,
  );
  tmr.timerStart(attributes, title);
  await tmr.dispatch(DispatchFlags.BLOCKING);
}

/** The next occurrence of this local time. */
function next(hour: number, minute: number): SaTime {
  const at = new Date();
  at.setHours(hour, minute, 0, 0);
  const time = fromDate(at);
  return time > fromDate(new Date()) ? time : time + SA_TIME_ONE_DAY;
}

program
  .command('nightly <time> <title...>')
  .description('every day at this time, such as 02:30')
  .action((time: string, title: string[]) => {
    const [, hour, minute] =
      /^([01]\d|2[0-3]):([0-5]\d)$/.exec(time) ?? program.error(`${time} is not a time such as 02:30`);
    const first = next(Number(hour), Number(minute));
    const { ABSOLUTE: type } = TimeType;
    return report(
      { type, initialExpirationTime: first, timerPeriodDuration: SA_TIME_ONE_DAY },
      title.join(' '),
      Infinity,
    );
  });

program
  .command('every <seconds> <title...>')
  .description('at this interval')
  .option('--times <n>', 'exit after this many reports', Number, Infinity)
  .action((seconds: string, title: string[], { times }: { times: number }) => {
    const period = fromMilliseconds(Number(seconds) * 1000);
    const { DURATION: type } = TimeType;
    return report({ type, initialExpirationTime: period, timerPeriodDuration: period }, title.join(' '), times);
  });

program.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
