/** The one validator of configurations: for `choraled -t`, `chorale doctor`, and every command that writes the file. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isModuleSource } from '../base/config-source-name.js';
import type { Disk } from '../base/disk.js';
import { messageOf } from '../base/errors.js';
import { silentLogger } from '../base/logger.js';
import { hasPasswords } from '../base/passwords.js';
import { decodeConfig } from '../platform/text/decode.js';
import { printable } from '../base/printable.js';
import { DUTIES } from '../daemon/config/cluster-conf/duties.js';
import { runtimeEntries } from '../daemon/config/entries.js';
import { runsClusterConf } from '../daemon/config/cluster-conf/in-use.js';
import { thisHost } from '../daemon/config/host.js';
import type { ClusterConfig } from '../daemon/config/model.js';
import { isLocalAddress } from '../daemon/config/node-addresses.js';
import { Source, type Fault } from '../daemon/config/validation/faults.js';
import { pairNotice } from '../daemon/config/validation/pair.js';
import type { Candidate } from '../daemon/config/validation/validator-process.js';
import { claimantOf } from '../daemon/claimant.js';
import { LocalMachine } from '../daemon/machine/local-machine.js';
import { MachineStore, StoredFiles } from '../daemon/machine/machine-store.js';
import { importContained } from '../features/coordination/daemon/threads/import.js';
import { importServices, type ImportedServices } from '../daemon/node-plugins.js';
import { basicFaults, fatal, lacksAddon } from '../daemon/process/basic-faults.js';
import { DaemonExit } from '../daemon/process/exit-codes.js';
import { stateDirectoryError } from '../daemon/process/requirements.js';
import { StartError } from '../host/contract/errors.js';
import type { BundledHostCheck } from '../host/contract/plugin.js';
import type { Logging } from '../daemon/log/logging.js';
import { FileDisk } from '../platform/file-disk.js';
import { findProcess } from '../platform/find-process.js';
import { runningCorosync } from '../platform/running-corosync.js';
import { ForeignState, ownershipOf } from '../daemon/state/ownership.js';
import { tryDaemonNode } from './compose.js';
import { roleOf } from './index.js';

/** The daemon of a file that is in place. */
export interface Installed {
  readonly instance: string | undefined;
  readonly isRunning: boolean;
  /** Leaves out the plugins' own checks, which may run agents, and which no start depends on. */
  readonly isStartOnly?: boolean;
}

/**
 * Checks a configuration and the host's prerequisites, without starting, creating or waiting for anything.
 * @param installed adds the checks of the node's address, ports and state
 */
export async function validate(candidate: Candidate, installed?: Installed): Promise<Fault[]> {
  const { config } = candidate;
  const { address } = config.localNode;
  const faults = basicFaults(config, { instance: installed?.instance, role: roleOf(config) });
  const hasAddon = !lacksAddon(faults);
  const hasAddress = isLocalAddress(address, thisHost());
  if (installed && !hasAddress) {
    const text = `${config.file}: the node cannot start: this machine does not have its address, ${address}`;
    faults.push(...fatal(Source.HOST, [new StartError(DaemonExit.TRANSPORT, text)]));
  }
  // Pacemaker's fencing is not in the file.
  const notice = findProcess('pacemakerd') === undefined ? pairNotice(config) : undefined;
  if (notice !== undefined) faults.push({ severity: 'warning', source: 'nodelist', text: notice });
  // The import of a defined service starts a thread, so both checks share one.
  const services = importServices(importContained, config, config.services).then(withImpliedOptional);
  // A plugin that cannot be imported is reported by the dry run as a start error.
  const imported = await services.catch(() => []);
  // An operator checks a cluster.conf before the switch, while the old daemons still have their ports and their work.
  const isStopped = installed?.isRunning === false;
  const rivals = isStopped ? runningOriginals(config) : [];
  if (rivals.length > 0) {
    const text = `the old cluster runs here (${rivals.join(', ')}): stop it before you start this daemon`;
    faults.push({ severity: 'warning', source: Source.HOST, text });
  }
  const replaced = DUTIES.filter(({ original }) => rivals.includes(original)).map(({ service }) => service);
  const tried = services.then((all) => all.filter(({ request }) => !replaced.includes(request.plugin.service.name)));
  tried.catch(() => undefined);
  if (hasAddon)
    faults.push(...fatal(Source.START, await tryNode(config, tried, isStopped && hasAddress && rivals.length === 0)));
  if (hasAddon && installed) faults.push(...fatal(Source.HOST, await checkOwnership(config)));
  if (installed?.isStartOnly) return faults;
  const ofPlugins = await checkPlugins(candidate, imported);
  // A service knows the consequences of an unsafe quorum rule, so its warning replaces the general one.
  const isRepeated = ({ code }: Fault): boolean => ofPlugins.reportsOverlap && code === 'quorum-overlap';
  return [...faults.filter((fault) => !isRepeated(fault)), ...ofPlugins.faults];
}

/** The names of the cluster suite's daemons that run on this host, if the configuration is a cluster.conf. */
function runningOriginals(config: ClusterConfig): string[] {
  if (!runsClusterConf(config)) return [];
  const daemons = DUTIES.map(({ original }) => original).filter((name) => findProcess(name) !== undefined);
  return runningCorosync() === undefined ? daemons : ['corosync', ...daemons];
}

/** A service that the file only implies gives way to a listed plugin with its name or id, which is no fault of the file. */
function withImpliedOptional(services: ImportedServices): ImportedServices {
  return services.map((one) => ({
    ...one,
    request: { ...one.request, isOptional: one.plugin.section?.isImplied === true },
  }));
}

/** Puts the candidate in place of its file, and remembers which files the plugins read from the disk. */
class CandidateFiles extends StoredFiles {
  readonly paths = new Set<string>();

  constructor(private readonly candidate: Candidate) {
    const nothing = { load: () => undefined, save: () => undefined };
    super(new MachineStore(nothing, new LocalMachine(), undefined, candidate.config.file));
    if (candidate.text === undefined && !isModuleSource(candidate.config.file))
      this.paths.add(resolve(this.configuration));
  }

  override read(name: string): string | undefined {
    const path = resolve(dirname(this.configuration), name);
    if (path === resolve(this.configuration) && this.candidate.text !== undefined) return this.candidate.text;
    const text = super.read(name);
    // A module's code is not in the format in which passwords are recognized.
    if (path !== this.configuration || !isModuleSource(this.candidate.config.file)) this.paths.add(path);
    return text;
  }
}

async function checkPlugins(
  candidate: Candidate,
  imported: ImportedServices,
): Promise<{ faults: Fault[]; reportsOverlap: boolean }> {
  const { config } = candidate;
  const files = new CandidateFiles(candidate);
  const values = new Map([...config.entries, ...runtimeEntries(config)].map(({ path, value }) => [path, value]));
  const keys = (prefix: string): string[] => [...values.keys()].filter((key) => key.startsWith(prefix));
  const faults: Fault[] = [];
  let reportsOverlap = false;
  for (const { request } of imported) {
    const { plugin, settings = {} } = request;
    const source = `service ${plugin.service.name}`;
    const report = (severity: Fault['severity'], lines: readonly string[] = [], code?: Fault['code']): void => {
      for (const text of lines.map((line) => `${source}: ${printable(line)}`)) {
        const error = severity === 'error' && { text: `${config.file}: ${text}`, exitCode: DaemonExit.CONFIGURATION };
        faults.push({ severity, source, text, ...(code && { code }), ...error });
      }
    };
    try {
      report('hazard', plugin.check?.({ files, settings }));
      if (plugin.hostCheck === undefined) continue;
      const { default: check } = (await import(plugin.hostCheck.href)) as { default: BundledHostCheck };
      const found = await check({ get: (key) => values.get(key), keys }, { files, settings });
      report('error', found.errors);
      report('hazard', found.hazards);
      report('warning', found.warnings);
      report('warning', found.unknownParameters, 'unknown-parameter');
      reportsOverlap ||= found.reportsOverlap === true;
    } catch (error) {
      report('error', [`its check has failed: ${messageOf(error)}`]);
    }
  }
  const exposed = [...files.paths].flatMap(passwordWarnings);
  const warnings = exposed.map((text): Fault => ({ severity: 'warning', source: Source.HOST, text }));
  return { faults: [...warnings, ...faults], reportsOverlap };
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
  const isPublic =
    stats?.isFile() === true && (stats.mode & 0o004) !== 0 && hasPasswords(decodeConfig(readFileSync(file)));
  return isPublic ? [`${file} has passwords, and every user can read it: run "chmod o-r" on it`] : [];
}

async function tryNode(
  config: ClusterConfig,
  services: Promise<ImportedServices>,
  portsAreFree: boolean,
): Promise<StartError[]> {
  const files = new FileDisk(config.system.stateDir);
  const disk: Disk = { read: (key) => files.read(key), write: (_key, _bytes, done) => done() };
  return tryDaemonNode({ config, logging: silent, disk }, services, portsAreFree);
}

const silent: Logging = {
  loggerOf: () => silentLogger,
  counters: { lost: 0, suppressed: 0 },
  reconfigure: () => undefined,
  reopen: () => Promise.resolve(),
  flush: () => Promise.resolve(),
  close: () => Promise.resolve(),
};
