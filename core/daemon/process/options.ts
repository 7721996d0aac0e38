import { DEFAULT_CONFIG_FILE } from '../config/default-file.js';
import { JOIN_SCHEME } from '../config/sources/join.js';
import { defaultSource } from '../config/sources/default.js';
import { Command, CommanderError, Option } from 'commander';

/** The parsed command line of `choraled`. */
export type DaemonCall =
  | { readonly kind: 'run'; readonly options: RunOptions; readonly variables?: Variables }
  | { readonly kind: 'check'; readonly config: string; readonly instance?: string; readonly variables?: Variables }
  /** For a daemon or a command: see `validatorCommand`. */
  | { readonly kind: 'validate' }
  | { readonly kind: 'version' }
  /** Help or a usage error: print `text` and exit with `exitCode`. */
  | { readonly kind: 'text'; readonly text: string; readonly exitCode: 0 | 1 };

/** Options that are passed on as the environment variables that cman_tool would set. */
type Variables = Readonly<Record<string, string>>;

export interface RunOptions {
  /** A file, or another source of the configuration. */
  readonly config: string;
  /** Selects one of several nodes on this host; overrides `system.instance`. */
  readonly instance?: string;
  readonly foreground: boolean;
  /** A second pid file, at the path that the caller expects. */
  readonly pidFile?: string;
  /** Disables real-time priority regardless of the configuration. */
  readonly plainPriority?: true;
  /** Leave the ring when standard input ends. */
  readonly withStdin: boolean;
  /** This is the background process, whose parent waits for its start report. */
  readonly background: boolean;
}

/** Passed to the background process to mark it as such. */
export const BACKGROUND_FLAG = '--in-background';

interface Flags {
  foreground?: true;
  config: string;
  lockFile?: string;
  checkConfig?: true;
  version?: true;
  instance?: string;
  withStdin?: true;
  inBackground?: true;
  plainPriority?: true;
  join?: string;
  node?: string;
  key?: string;
  multicast?: string;
}

/**
 * Parses the arguments after the program name.
 * @param environment locates the configuration if no argument does
 */
export function readDaemonArguments(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>> = {},
): DaemonCall {
  if (args.length === 1 && args[0] === '--validate') return { kind: 'validate' };
  let text = '';
  const program = daemonProgram().configureOutput({
    writeOut: (out) => (text += out),
    writeErr: (err) => (text += err),
  });
  try {
    program.parse(args, { from: 'user' });
    const { join, node, key, multicast } = program.opts<Flags>();
    if (join === undefined && (node ?? key ?? multicast) !== undefined) {
      program.error('error: --node, --key and --multicast are for --join; otherwise set them in the configuration');
    }
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return { kind: 'text', text, exitCode: error.exitCode === 0 ? 0 : 1 };
  }
  const flags = program.opts<Flags>();
  const instance = flags.instance === undefined ? {} : { instance: flags.instance };
  if (flags.version) return { kind: 'version' };
  const isNamed = program.getOptionValueSource('config') !== 'default';
  const file = isNamed ? flags.config : defaultSource(environment);
  const config = flags.join === undefined ? file : `${JOIN_SCHEME}${flags.join}`;
  const variables = flags.join === undefined ? {} : { variables: variablesOf(flags) };
  if (flags.checkConfig) return { kind: 'check', config, ...instance, ...variables };
  return {
    kind: 'run',
    ...variables,
    options: {
      config,
      ...instance,
      foreground: flags.foreground === true,
      ...(flags.lockFile !== undefined && { pidFile: flags.lockFile }),
      ...(flags.plainPriority && { plainPriority: true }),
      withStdin: flags.withStdin === true,
      background: flags.inBackground === true,
    },
  };
}

function variablesOf({ join, node, key, multicast }: Flags): Variables {
  const all = { CMAN_CLUSTER_NAME: join, CMAN_NODENAME: node, CMAN_KEYFILE: key, CMAN_MCAST_ADDR: multicast };
  return Object.fromEntries(Object.entries(all).filter((entry): entry is [string, string] => entry[1] !== undefined));
}

export function daemonProgram(): Command {
  return new Command('choraled')
    .description('Runs a cluster node. Without -f it runs in the background.')
    .option('-f, --foreground', 'stay in the foreground')
    .option(
      '-c, --config <file>',
      'corosync.conf or cluster.conf, ldap://HOST/BASE or module:PATH; /etc/cluster/cluster.conf is read if the default is missing',
      DEFAULT_CONFIG_FILE,
    )
    .option(
      '-t, --check-config',
      'check the configuration and the prerequisites on this host, print all problems, and exit',
    )
    .option('-i, --instance <name>', 'run as this node of the nodelist, where several nodes share a host')
    .option('-l, --lock-file <file>', 'write the pid to this file too, and lock it')
    .option('-p, --plain-priority', 'run without real-time priority, regardless of the configuration')
    .addOption(
      new Option('--join <cluster>', 'join the cluster of this name without a configuration').conflicts('config'),
    )
    .option('--node <address>', 'with --join: name or address of this node; the host name if not given')
    .option('--key <file>', 'with --join: the key of the cluster; /etc/cluster/cman_authkey if not given')
    .option('--multicast <address>', 'with --join: the multicast address; from the name of the cluster if not given')
    .option('-v, --version', 'print version and features, and exit')
    .option('--with-stdin', 'leave the ring when standard input ends (with -f; for tests and supervisors)')
    .addOption(new Option(BACKGROUND_FLAG).hideHelp())
    .helpOption('-h, --help', 'print this help and exit')
    .allowExcessArguments(false)
    .showHelpAfterError('(choraled -h lists the options)')
    .exitOverride()
    .addHelpText(
      'after',
      [
        '',
        'Signals: SIGTERM, SIGINT, SIGQUIT  leave the ring gracefully and exit',
        '         SIGHUP                    reload the configuration and reopen the log files',
        '         SIGUSR2                   write the state to the log',
        '',
        'Exit codes are those of corosync: 0 success, 8 configuration, 16 state directory, 17 pid file,',
        '18 already running, 20 service engine, ...; docs/reference/errors.md has them all.',
      ].join('\n'),
    );
}
