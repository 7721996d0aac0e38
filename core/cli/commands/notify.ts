import { spawn } from 'node:child_process';
import { Option } from 'commander';
import { SEVERITIES } from '../../base/conditions.js';
import { messageOf } from '../../base/errors.js';
import { createNotifier, type NotifyOptions } from '../notify/index.js';
import { SyslogTarget } from '../notify/line-target.js';
import { socketOf, timeoutOf, usage } from '../../client/command/context.js';
import type { CommandFamily, CommandIo } from '../../client/command/command-io.js';

const several = (text: string, before: readonly string[] = []): string[] => [...before, text];

/** `chorale notify`, the equivalent of corosync-notifyd with the same flags, plus webhooks. */
export const notifyFamily: CommandFamily = (program, { io, daemon }) => {
  program
    .command('notify')
    .summary('send cluster events as SNMP traps, D-Bus signals or webhooks')
    .description(
      'Monitors the local daemon and sends a notification when a node joins or leaves, quorum is gained or lost, a link ' +
        'fails or recovers, or a status warning begins or ends. ' +
        'It accepts the options of corosync-notifyd, and replaces that program when invoked under its name. ' +
        'Without -f it runs in the background. It reconnects when the daemon restarts.',
    )
    .option('-f, --foreground', 'stay in the foreground')
    .option('-l, --log', 'write events to the system log')
    .option('-o, --print', 'print events, and write them to the system log; needs -f')
    .option('-s, --snmp', 'send SNMP traps')
    .option('-m, --manager <host>', 'send SNMP traps to this host, or host:port (default: localhost)')
    .option('-c, --community <name>', 'the SNMP community (default: empty)')
    .option('-d, --dbus', 'send signals on the D-Bus system bus')
    .option('-n, --numeric', 'show node addresses without DNS lookups')
    .addOption(
      new Option('--warnings <severity>', 'report status warnings of at least this severity')
        .choices([...SEVERITIES, 'none'])
        .default('warning'),
    )
    .option('--webhook <url>', 'post events as JSON to this URL, or to the URL in @FILE; repeatable', several)
    .option('--webhook-secret-file <file>', 'sign webhook requests with the secret in this file')
    .action(async (flags: NotifyOptions & { foreground?: true }) => {
      const { foreground, print } = flags;
      if (!flags.log && !print && !flags.snmp && flags.manager === undefined && !flags.dbus && !flags.webhook) {
        throw usage('no notification target is selected: give -l, -o, -s, -m HOST, -d or --webhook URL');
      }
      if (print && !foreground) throw usage('-o cannot print in the background: add -f');
      const notifier = await createNotifier(flags, {
        daemon: { path: socketOf(daemon()), timeoutMs: timeoutOf(daemon()) },
        print: (line) => io.out(line),
        complain: errorReporter(io),
      }).catch((error: unknown) => {
        throw usage(messageOf(error));
      });
      if (foreground) await notifier(io.untilInterrupted());
      else goToBackground();
    });
};

/** Set in the environment of the background process. */
const BACKGROUND = 'CHORALE_NOTIFY_BACKGROUND';

/** Reports errors and suppresses consecutive repeats. The background process reports to syslog. */
function errorReporter(io: CommandIo): (text: string) => void {
  const log = process.env[BACKGROUND] === undefined ? undefined : new SyslogTarget();
  let last = '';
  return (text) => {
    if (text === last) return;
    last = text;
    if (log === undefined) io.err(`chorale: ${text}`);
    else log.warn(text);
  };
}

/** Runs the same command again, detached and without standard streams. */
function goToBackground(): void {
  const [, script, ...args] = process.argv;
  const words = [...process.execArgv, script!, ...args, '-f'];
  spawn(process.execPath, words, {
    detached: true,
    stdio: 'ignore',
    env: { ...process.env, [BACKGROUND]: '1' },
  }).unref();
}
