import { existsSync, readFileSync, statSync } from 'node:fs';
import type { Disk } from '../../base/disk.js';
import { silentLogger } from '../../base/logger.js';
import { ConfigError } from '../../config/errors.js';
import { thisHost } from '../../config/host.js';
import { loadConfig } from '../../config/load.js';
import type { ClusterConfig } from '../../config/model.js';
import { isLocalAddress } from '../../config/node-addresses.js';
import { FileDisk } from '../../platform/file-disk.js';
import { corosyncIsRunning, runningCorosync } from '../../platform/running-corosync.js';
import { StartError } from '../../host/errors.js';
import type { Logging } from '../../log/logging.js';
import { tryDaemonNode } from '../compose.js';
import { LocalMachine } from '../machine/local-machine.js';
import { MachineStore, StoredFiles } from '../machine/machine-store.js';
import { importServices } from '../node-plugins.js';
import { roleOf } from '../roles/index.js';
import { DaemonExit } from './exit-codes.js';
import { hostWarnings, missingOnHost, pidFilePath } from './requirements.js';

/** The output and exit code of `choraled -t`. */
export interface CheckResult {
  readonly exitCode: number;
  readonly lines: readonly string[];
}

/** Checks a configuration and the host's prerequisites as the daemon would, without starting or creating anything. */
export async function checkConfiguration(file: string, instance: string | undefined): Promise<CheckResult> {
  const { exitCode, lines } = await checkNode(file, instance);
  const corosync = runningCorosync();
  if (corosync === undefined) return { exitCode, lines };
  // An instance with other ports can run beside Corosync.
  const text = corosyncIsRunning(corosync);
  return { exitCode, lines: exitCode === 0 ? [`warning: ${text}`, ...lines] : [...lines, text] };
}

async function checkNode(file: string, instance: string | undefined): Promise<CheckResult> {
  try {
    const host = thisHost(instance);
    const { config, warnings } = await loadConfig(file, host);
    const { localNode } = config;
    const missing = missingOnHost(config, { instance });
    const hasAddon = !missing.some(({ exitCode }) => exitCode === DaemonExit.TRANSPORT);
    const hasAddress = isLocalAddress(localNode.address, host);
    if (!hasAddress) {
      const text = `${config.file}: the node cannot start: this machine does not have its address, ${localNode.address}`;
      missing.push(new StartError(DaemonExit.TRANSPORT, text));
    }
    const running = pidOfRunning(config);
    if (hasAddon) missing.push(...(await tryNode(config, running === undefined && hasAddress)));
    const onHost = hasAddon && hasAddress ? hostWarnings(config, { instance }) : [];
    const notes = [...warnings, ...onHost, ...(await pluginWarnings(config))].map((warning) => `warning: ${warning}`);
    const [first] = missing;
    if (first !== undefined)
      return { exitCode: first.exitCode, lines: [...notes, ...missing.flatMap(({ message }) => message.split('\n'))] };
    const good = `${config.file}: good: ${roleOf(config).describe(config)}`;
    return { exitCode: 0, lines: [...notes, running === undefined ? good : `${good}, which runs with pid ${running}`] };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { exitCode: error.exitCode, lines: error.message.split('\n') };
  }
}

/** Problems in plugins' files. They leave the plugin idle, but do not prevent the start. */
async function pluginWarnings(config: ClusterConfig): Promise<string[]> {
  const nothing = { load: () => undefined, save: () => undefined };
  const files = new StoredFiles(new MachineStore(nothing, new LocalMachine(), undefined, config.file));
  // A plugin that cannot be imported is reported by the dry run as a start error.
  const all = await importServices(config, config.services).catch(() => []);
  return all.flatMap(({ request: { plugin, settings = {} } }) =>
    (plugin.check?.({ files, settings }) ?? []).map((text) => `service ${plugin.service.name}: ${text}`),
  );
}

async function tryNode(config: ClusterConfig, portsAreFree: boolean): Promise<StartError[]> {
  const files = new FileDisk(config.system.stateDir);
  const disk: Disk = { read: (key) => files.read(key), write: (_key, _bytes, done) => done() };
  return tryDaemonNode({ config, logging: silent, disk }, portsAreFree);
}

const silent: Logging = {
  loggerOf: () => silentLogger,
  counters: { lost: 0, suppressed: 0 },
  reconfigure: () => undefined,
  reopen: () => Promise.resolve(),
  flush: () => Promise.resolve(),
  close: () => Promise.resolve(),
};

/** The pid of a running daemon of this name, which holds the pid file's lock, the ports and the sockets. */
function pidOfRunning(config: ClusterConfig): number | undefined {
  const path = pidFilePath(config);
  if (!existsSync(path)) return undefined;
  const pid = readFileSync(path, 'utf8').trim();
  const lock = ` ${pid} [0-9a-f:]+:${statSync(path).ino} `;
  return pid !== '' && new RegExp(lock).test(readFileSync('/proc/locks', 'utf8')) ? Number(pid) : undefined;
}
