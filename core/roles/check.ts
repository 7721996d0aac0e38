import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Disk } from '../base/disk.js';
import { silentLogger } from '../base/logger.js';
import { hasPasswords } from '../base/passwords.js';
import { printable } from '../base/printable.js';
import { ConfigError } from '../config/errors.js';
import { thisHost } from '../config/host.js';
import { loadConfig } from '../config/load.js';
import type { ClusterConfig } from '../config/model.js';
import { isLocalAddress } from '../config/node-addresses.js';
import { FileDisk } from '../platform/file-disk.js';
import { corosyncIsRunning, runningCorosync } from '../platform/running-corosync.js';
import { StartError } from '../host/errors.js';
import type { HostCheck } from '../host/plugin.js';
import type { Logging } from '../log/logging.js';
import { ForeignState, ownershipOf } from '../state/ownership.js';
import { claimantOf } from '../daemon/claimant.js';
import { tryDaemonNode } from './compose.js';
import { LocalMachine } from '../daemon/machine/local-machine.js';
import { MachineStore, StoredFiles } from '../daemon/machine/machine-store.js';
import { importServices } from '../daemon/node-plugins.js';
import { roleOf } from './index.js';
import { DaemonExit } from '../daemon/process/exit-codes.js';
import { hostWarnings, missingOnHost, pidFilePath, stateDirectoryError } from '../daemon/process/requirements.js';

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
    const role = roleOf(config);
    const missing = missingOnHost(config, { instance, role });
    const hasAddon = !missing.some(({ exitCode }) => exitCode === DaemonExit.TRANSPORT);
    const hasAddress = isLocalAddress(localNode.address, host);
    if (!hasAddress) {
      const text = `${config.file}: the node cannot start: this machine does not have its address, ${localNode.address}`;
      missing.push(new StartError(DaemonExit.TRANSPORT, text));
    }
    const running = pidOfRunning(config);
    if (hasAddon) missing.push(...(await tryNode(config, running === undefined && hasAddress)));
    if (hasAddon) missing.push(...(await checkOwnership(config)));
    const onHost = hasAddon && hasAddress ? hostWarnings(config, { instance, role }) : [];
    const plugins = await checkPlugins(config);
    missing.push(...plugins.errors.map((text) => new StartError(DaemonExit.CONFIGURATION, text)));
    const notes = [...warnings, ...onHost, ...plugins.paths.flatMap(passwordWarnings), ...plugins.warnings].map(
      (warning) => `warning: ${warning}`,
    );
    const [first] = missing;
    if (first !== undefined)
      return { exitCode: first.exitCode, lines: [...notes, ...missing.flatMap(({ message }) => message.split('\n'))] };
    const good = `${config.file}: good: ${role.describe(config)}`;
    return { exitCode: 0, lines: [...notes, running === undefined ? good : `${good}, which runs with pid ${running}`] };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { exitCode: error.exitCode, lines: error.message.split('\n') };
  }
}

/** Remembers which files the plugins read. */
class TrackedFiles extends StoredFiles {
  readonly paths = new Set([resolve(this.configuration)]);

  override read(path: string): string | undefined {
    const text = super.read(path);
    this.paths.add(resolve(dirname(this.configuration), path));
    return text;
  }
}

/** The results of the plugins' own checks. A problem in a plugin's files leaves it idle, and is only a warning. */
async function checkPlugins(config: ClusterConfig): Promise<{ errors: string[]; warnings: string[]; paths: string[] }> {
  const nothing = { load: () => undefined, save: () => undefined };
  const files = new TrackedFiles(new MachineStore(nothing, new LocalMachine(), undefined, config.file));
  const values = new Map(config.entries.map(({ path, value }) => [path, value]));
  const keys = (prefix: string): string[] => [...values.keys()].filter((key) => key.startsWith(prefix));
  const result = { errors: [] as string[], warnings: [] as string[] };
  // A plugin that cannot be imported is reported by the dry run as a start error.
  for (const { request } of await importServices(config, config.services).catch(() => [])) {
    const { plugin, settings = {} } = request;
    const named = (text: string): string => `service ${plugin.service.name}: ${printable(text)}`;
    result.warnings.push(...(plugin.check?.({ files, settings }) ?? []).map(named));
    if (plugin.hostCheck === undefined) continue;
    const { default: check } = (await import(plugin.hostCheck.href)) as { default: HostCheck };
    const { errors, warnings } = await check({ get: (key) => values.get(key), keys });
    result.errors.push(...errors.map((text) => `${config.file}: ${named(text)}`));
    result.warnings.push(...warnings.map(named));
  }
  return { ...result, paths: [...files.paths] };
}

/** `missingOnHost` reports a directory that is missing or inaccessible. */
function checkOwnership(config: ClusterConfig): Promise<StartError[]> {
  return ownershipOf(claimantOf(config)).then(
    () => [],
    (error: unknown) => (error instanceof ForeignState ? [stateDirectoryError(config.system.stateDir, error)] : []),
  );
}

function passwordWarnings(file: string): string[] {
  const stats = existsSync(file) ? statSync(file) : undefined;
  const isPublic = stats?.isFile() === true && (stats.mode & 0o004) !== 0 && hasPasswords(readFileSync(file, 'latin1'));
  return isPublic ? [`${file} has passwords, and every user can read it: run "chmod o-r" on it`] : [];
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
