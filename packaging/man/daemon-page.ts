import { commandTree } from '../../core/cli/completion/tree.js';
import { DaemonExit } from '../../core/daemon/process/exit-codes.js';
import { daemonProgram } from '../../core/daemon/process/options.js';
import { KILLED } from '../../core/services/cfg/engine.js';
import { ManualPage } from './roff.js';

const SIGNALS: readonly (readonly [names: string, text: string])[] = [
  ['SIGTERM, SIGINT, SIGQUIT', 'Shut down gracefully: stop the services, notify the other nodes, and exit with 0.'],
  ['SIGHUP', 'Reload the configuration, apply the settings that can change at run time, and reopen the log files.'],
  ['SIGUSR2', 'Write the state of the node to the log.'],
];

/** The type ensures that no exit code is missing. */
const MEANINGS: Readonly<Record<keyof typeof DaemonExit, string>> = {
  OK: 'Normal exit: a signal, `chorale leave`, or a shutdown by cfg.',
  USAGE: 'The command line is invalid, the UDP port cannot be bound, or the native addon does not load.',
  TRANSPORT: 'The command line is invalid, the UDP port cannot be bound, or the native addon does not load.',
  FORK: 'The background process could not be started, or exited without reporting a result.',
  LOGGING: 'Logging: a directive is invalid, or a log file cannot be written.',
  CONFIGURATION: 'Configuration: the file cannot be read or is invalid.',
  FATAL: 'Internal error; the log has a stack trace.',
  STATE_DIRECTORY: 'The state directory is missing or cannot be used.',
  PID_FILE: 'The pid file cannot be created or locked.',
  ALREADY_RUNNING: 'A daemon of this name is already running.',
  STANDARD_STREAMS: 'The standard streams cannot be redirected to /dev/null.',
  SERVICE_ENGINE: 'A service engine cannot start, or the quorum configuration is invalid.',
};

/** Exit codes that are not in `DaemonExit`. */
const OTHERS: readonly (readonly [code: number, text: string])[] = [
  [KILLED, 'The daemon was killed with `chorale cfg kill`, or corosync-cfgtool(8) with -k.'],
];

const FILES: readonly (readonly [name: string, text: string])[] = [
  ['/etc/corosync/corosync.conf', 'The configuration, see choraled.conf(5).'],
  [
    '/run/chorale/choraled.sock',
    'The socket for chorale(1) and other clients. With `-i NAME` it is choraled-NAME.sock.',
  ],
  ['/run/chorale-stream/choraled.stream', 'The socket for applications in containers, which mount its directory.'],
  ['/run/chorale/choraled.pid', 'The process id; locked while the daemon runs.'],
  [
    '/var/lib/chorale',
    "The state directory and the working directory: the cluster's data, ring id, flight recorder file and blackbox.",
  ],
  ['/var/lib/corosync', 'A copy of the ring id for Corosync, and fdata for corosync-blackbox.'],
];

/** choraled(8). */
export function daemonPage(version: string): ManualPage {
  const tree = commandTree(daemonProgram());
  const page = new ManualPage('choraled', 8, 'run a node of a cluster', version);
  page.heading('Synopsis').synopsis('choraled', ['[options]']);
  page.heading('Description');
  page.paragraph(
    '`choraled` runs a cluster node: it forms a ring with the other nodes, orders messages, determines quorum and serves the ' +
      'programs on this host. It implements the wire protocols of Corosync 3.1, so it can share a ring with nodes that run ' +
      'corosync(8).',
  );
  page.paragraph(
    'It forks into the background and returns when the node has started, or prints the reason why it could not start. To try ' +
      'it without a configuration, run `chorale demo`.',
  );
  page.heading('Options');
  for (const { flags, description, defaultValue } of tree.options) {
    const defaultNote = defaultValue === undefined ? '' : ` Default: ${defaultValue}.`;
    page.entry(flags, `${description.charAt(0).toUpperCase()}${description.slice(1)}.${defaultNote}`);
  }
  page.heading('Signals');
  for (const [names, text] of SIGNALS) page.entry(names, text);
  page.heading('Exit status');
  for (const [code, text] of exitTexts()) page.entry(`${code}`, text);
  page.heading('Files');
  for (const [name, text] of FILES) page.entry(name, text);
  page.heading('See also').paragraph('chorale(1), choraled.conf(5)');
  return page;
}

/** In ascending order, without duplicates. */
function exitTexts(): [number, string][] {
  const codes = new Map<number, string>(OTHERS);
  for (const name of Object.keys(DaemonExit) as (keyof typeof DaemonExit)[])
    codes.set(DaemonExit[name], MEANINGS[name]);
  return [...codes].sort(([a], [b]) => a - b);
}
