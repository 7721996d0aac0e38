import { spawn } from 'node:child_process';
import { messageOf } from '../../base/errors.js';
import { Notifier } from '../../notify/index.js';
import { SyslogTarget } from '../../notify/line-target.js';
import { CommandError, socketOf, timeoutOf } from './context.js';
import { CommandExit } from './exit-codes.js';
import type { CommandFamily, CommandIo } from './command-io.js';

interface NotifyFlags {
  readonly foreground?: true;
  readonly log?: true;
  readonly print?: true;
  readonly snmp?: true;
  readonly manager?: string;
  readonly community?: string;
  readonly dbus?: true;
  readonly numeric?: true;
  readonly webhook?: readonly string[];
  readonly webhookSecretFile?: string;
}

const several = (text: string, before: readonly string[] = []): string[] => [...before, text];

/** `chorale notify`, the equivalent of corosync-notifyd with the same flags, plus webhooks. */
export const notifyFamily: CommandFamily = (program, { io, daemon }) => {
  program
    .command('notify')
    .summary('tell others what happens: SNMP traps, D-Bus signals, webhooks')
    .description(
      'Follows the daemon of this host, and tells when nodes join or leave, quorum is won or lost, and links fail or work again. It ' +
        'takes the flags of corosync-notifyd, and does the same where it is called by that name. Without -f it goes on in the ' +
        'background. A daemon that is started again is followed again.',
    )
    .option('-f, --foreground', 'stay in the foreground')
    .option('-l, --log', 'write events to the system log')
    .option('-o, --print', 'print events, and write them to the system log; needs -f')
    .option('-s, --snmp', 'send SNMP traps')
    .option('-m, --manager <host>', 'send SNMP traps to this host, or host:port (localhost if not given)')
    .option('-c, --community <name>', 'the SNMP community; empty if not given')
    .option('-d, --dbus', 'send signals on the system bus of D-Bus')
    .option('-n, --numeric', 'show addresses of nodes, and ask no name server')
    .option(
      '--webhook <url>',
      'post events as JSON to this address, or to that in a file: @FILE; may be given again',
      several,
    )
    .option('--webhook-secret-file <file>', 'sign what is posted with the secret in this file')
    .action(async (flags: NotifyFlags) => {
      const { foreground, print, manager, community, webhook: webhooks = [], webhookSecretFile: secretFile } = flags;
      const wrong = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);
      const snmpManager = manager ?? (flags.snmp && 'localhost');
      if (!flags.log && !print && snmpManager === undefined && !flags.dbus && webhooks.length === 0) {
        throw wrong('nobody would be told: give -l, -o, -s, -m HOST, -d or --webhook URL');
      }
      if (print && !foreground) throw wrong('-o prints, which nobody sees in the background: give -f, too');
      const stop = new AbortController();
      const notifier = await Notifier.create(
        {
          print: print === true,
          syslog: flags.log === true || print === true,
          ...(snmpManager !== undefined && { snmpManager }),
          ...(community !== undefined && { community }),
          dbus: flags.dbus === true,
          webhooks,
          ...(secretFile !== undefined && { secretFile }),
          names: !flags.numeric,
        },
        {
          daemon: { path: socketOf(daemon()), timeoutMs: timeoutOf(daemon()) },
          print: (line) => io.out(line),
          complain: errorReporter(io),
          signal: stop.signal,
        },
      ).catch((error: unknown) => {
        throw wrong(messageOf(error));
      });
      if (!foreground) {
        goToBackground();
        return;
      }
      io.untilInterrupted().addEventListener('abort', () => stop.abort());
      await notifier.run();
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
