import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { setEnvironmentData } from 'node:worker_threads';
import { pathOfSource } from '../base/config-source-name.js';
import { silentLogger, type Logger } from '../base/logger.js';
import { ConfigError, type ProcessConfig } from '../daemon/config/errors.js';
import { thisHost } from '../daemon/config/host.js';
import { loadConfig, type LoadedConfig } from '../daemon/config/load.js';
import type { ClusterConfig } from '../daemon/config/model.js';
import { runningHost, startingHost } from '../daemon/config/running-host.js';
import { sourceOf } from '../daemon/config/sources/choose.js';
import { withStateDir } from '../daemon/config/system.js';
import { CONSOLE_TO_LOG } from '../features/coordination/daemon/threads/messages.js';
import { lockPidFile } from '../daemon/process/pid-file.js';
import { StartError } from '../host/contract/errors.js';
import { onUncaughtError } from '../host/loading/stray-errors.js';
import { attempt } from '../base/errors.js';
import { socketPath } from '../client/protocol/socket-path.js';
import { createLogging, hostSinks, type Logging } from '../daemon/log/logging.js';
import { RecentLines } from '../daemon/log/recent-lines.js';
import { moveState } from '../migrations/files/state-move.js';
import { loadNative } from '../platform/native.js';
import { nodeClock } from '../platform/node-clock.js';
import { createDirectory } from '../platform/create-directory.js';
import { claimStateDirectory } from '../daemon/state/claim.js';
import type { StateLock } from '../daemon/state/lock.js';
import { claimantOf } from '../daemon/claimant.js';
import { createDaemonNode } from './compose.js';
import { roleOf } from './index.js';
import { builtInFeatures, packageVersion } from '../platform/version.js';
import { BlackboxFile } from '../daemon/log/blackbox-file.js';
import { DaemonExit } from '../daemon/process/exit-codes.js';
import { collectBuffersEarly } from '../platform/buffer-collection.js';
import { watchForLargeMemory } from '../daemon/process/large-memory.js';
import { DaemonLifecycle } from './lifecycle.js';
import { loadWhenNetworkIsUp } from '../daemon/process/network-wait.js';
import { growNewSpaceUnderLoad } from '../daemon/process/new-space.js';
import type { RunOptions } from '../daemon/process/options.js';
import { raisePriority } from '../daemon/process/priority.js';
import { takeProcessName } from '../daemon/process/process-name.js';
import {
  corosyncConflict,
  instanceNameWarnings,
  missingOnHost,
  namesStateDirectory,
  pidFilePath,
  stateDirectoryError,
  stateWarnings,
  throwMissing,
} from '../daemon/process/requirements.js';
import { releaseStandardError, reportToStderr, startReport, type StartReport } from '../daemon/process/start-report.js';
import { AuxiliaryUnits } from '../daemon/process/auxiliary-units.js';
import { Systemd, notifyEnvironment } from '../daemon/process/systemd.js';

/** Maximum wait at exit for a blocked log target. */
const LOG_DEADLINE_MS = 3000;
/** Maximum time from the node's stop to the process's exit, even if a disk hangs. */
const END_DEADLINE_MS = 10_000;

/** Runs the daemon in this process until it ends; resolves to its exit code. */
export async function runDaemon(options: RunOptions): Promise<number> {
  releaseStandardError(process.env);
  setEnvironmentData(CONSOLE_TO_LOG, true);
  const report = startReport(options.background, process.env);
  const program = new DaemonProcess(options);
  try {
    const lifecycle = await program.start(report);
    if (lifecycle === undefined) return await program.finish(DaemonExit.OK);
    const { exitCode = DaemonExit.OK, reason = 'the node has stopped: see its log' } = (await lifecycle.started) ?? {};
    if (exitCode === DaemonExit.OK) report.started();
    else if (report !== reportToStderr) await report.failed(exitCode, reason);
    return await program.finish(await lifecycle.end());
  } catch (error) {
    const { exitCode, text } = failureOf(error);
    const shown = program.logFailure(text) && report === reportToStderr;
    if (!shown) await report.failed(exitCode, text);
    return program.finish(exitCode);
  }
}

/** Owns the daemon's resources: log, pid files and node. */
class DaemonProcess {
  private logging: Logging | undefined;
  private pidFile: string | undefined;
  private config: ProcessConfig | undefined;
  private removePidFile: (() => void) | undefined;
  private removeNamedPidFile: (() => void) | undefined;
  private stateLock: StateLock | undefined;
  private blackbox: BlackboxFile | undefined;
  private endMemoryWatch: (() => void) | undefined;
  private readonly recent = new RecentLines();

  constructor(private readonly options: RunOptions) {}

  /** Undefined if it is stopped while it waits for the network. Rejects with a StartError or a ConfigError. */
  async start(report: StartReport): Promise<DaemonLifecycle | undefined> {
    // Captured now, so that a reload resolves relative paths the same way after the daemon has changed to its state directory.
    const environment = thisHost(this.options.instance);
    const loaded = await loadWhenNetworkIsUp({
      load: () => loadConfig(this.options.config, startingHost(environment)),
      prepare: (known) => this.prepareWait(known, report),
      report,
      stdin: this.options.withStdin ? process.stdin : undefined,
    });
    if (loaded === undefined) return undefined;
    let { config } = loaded;
    const logging = this.openLog(config);
    const log = logging.loggerOf('MAIN');
    log.log('notice', `Chorale Cluster Engine ${packageVersion()} starting up`);
    log.log('info', `Chorale built-in features: ${builtInFeatures()}`);
    for (const warning of loaded.warnings) log.log('warning', warning);
    takeProcessName(process.env, log);
    // A plugin's module and the replay of its log run before the node has started.
    onUncaughtError({ log });

    const call = { instance: this.options.instance, role: roleOf(config) };
    throwMissing(missingOnHost(config, call));
    for (const warning of [...instanceNameWarnings(config, call), ...stateWarnings(config)])
      log.log('warning', warning);
    const native = loadNative();
    const socket = resolve(socketPath(config.system.runName));
    this.lockPidFiles(config);
    this.config = config = await afterStateMove(config, log);
    this.stateLock = await enterStateDirectory(config, log);
    const mapped = socket.replace(/\.sock$/, '.blackbox');
    this.blackbox = new BlackboxFile(process.cwd(), config.localNode.nodeId, mapped, this.recent, log);
    if (config.logging.blackbox) await this.blackbox.start();
    const units = await AuxiliaryUnits.start(socket, log);
    if (config.quorum.device.canOperate !== undefined) await units?.startQuorumDevice();
    // Half of the pages touched during startup are never needed again.
    native.releaseMemory();
    collectBuffersEarly();
    growNewSpaceUnderLoad();
    const { isLatencyCritical } = call.role;
    const { plainPriority } = this.options;
    const system = { ...config.system, ...(plainPriority && { schedRr: false }) };
    if (isLatencyCritical) raisePriority({ ...config, system }, native, log);
    const daemon = await createDaemonNode({
      config,
      logging,
      recent: this.recent,
      socketPath: socket,
      stateLock: this.stateLock,
      invocation: {
        source: this.options.config,
        instance: call.instance,
        workingDirectory: environment.workingDirectory,
      },
      loadSource: (source): Promise<LoadedConfig> => loadConfig(source, runningHost(environment, daemon.config)),
      readConfig: async () => {
        const next = await loadConfig(this.options.config, runningHost(environment, daemon.config));
        for (const warning of next.warnings) log.log('warning', warning);
        if (next.config.logging.blackbox) void this.blackbox!.start();
        return next.config;
      },
    });
    this.endMemoryWatch = watchForLargeMemory(nodeClock, native, log);
    const systemd = new Systemd(native, notifyEnvironment(), log);
    const lifecycle = new DaemonLifecycle(daemon, logging, systemd, this.options.withStdin ? process.stdin : undefined);
    units?.onStop(() => lifecycle.stopWorkloads());
    const version = (): bigint => daemon.config.totem.configVersion;
    sourceOf(this.options.config, environment).watch?.(() => lifecycle.requestReload(), { version, log });
    return lifecycle;
  }

  /** Whoever has started a daemon in the foreground sees why it waits, wherever its log goes. */
  private prepareWait(config: ProcessConfig | undefined, report: StartReport): Logger {
    if (config !== undefined) this.lockPidFiles(config);
    const log = config === undefined ? silentLogger : this.openLog(config).loggerOf('MAIN');
    if (report !== reportToStderr || config?.logging.toStderr === true) return log;
    return {
      ...silentLogger,
      log: (severity, text) => {
        log.log(severity, text);
        process.stderr.write(`choraled: ${text}\n`);
      },
    };
  }

  private openLog(config: ProcessConfig): Logging {
    const identity = { program: 'choraled', hostname: hostname(), pid: process.pid };
    this.config = config;
    this.logging?.reconfigure(config.logging);
    const sinks = hostSinks(identity, () => this.stateLock === undefined);
    return (this.logging ??= createLogging(config.logging, identity, sinks, this.recent));
  }

  /** The default pid file is always locked: it guards the client sockets beside it. Its name may change during a wait. */
  private lockPidFiles(config: ProcessConfig): void {
    const [path, { pidFile: named }] = [pidFilePath(config), this.options];
    if (path === this.pidFile) return;
    this.removePidFile?.();
    this.removePidFile = lockPidFile((this.pidFile = path), loadNative());
    if (named !== undefined) this.removeNamedPidFile ??= lockPidFile(resolve(named), loadNative(), true);
  }

  /** Logs a startup failure. Returns false if the log does not go to standard error. */
  logFailure(text: string): boolean {
    if (this.logging === undefined) return false;
    const log: Logger = this.logging.loggerOf('MAIN');
    for (const line of text.split('\n')) log.log('error', line);
    return this.config!.logging.toStderr;
  }

  async finish(exitCode: number): Promise<number> {
    this.endMemoryWatch?.();
    if (this.removePidFile !== undefined) loadNative().endWithin(END_DEADLINE_MS, exitCode);
    const how = exitCode === DaemonExit.OK ? 'normally' : `with exit code ${exitCode}`;
    this.logging?.loggerOf('MAIN').log('notice', `Chorale Cluster Engine exiting ${how}`);
    const deadline = new Promise<void>((done) => setTimeout(done, LOG_DEADLINE_MS).unref());
    // The pid file guards the name of the mapped file.
    await Promise.race([this.blackbox?.close(), deadline]);
    this.removeNamedPidFile?.();
    this.removePidFile?.();
    await Promise.race([this.logging?.close(), deadline]);
    return exitCode;
  }
}

async function afterStateMove(config: ClusterConfig, log: Logger): Promise<ClusterConfig> {
  const { standardDirs } = config.system;
  if (standardDirs === undefined) return config;
  const named = [
    pathOfSource(config.file),
    ...config.entries.flatMap(({ value }) => (typeof value === 'string' ? value : [])),
  ];
  const stateDir = await moveState(standardDirs, named, log).catch((error: unknown) => {
    throw stateDirectoryError(standardDirs.chorale, error);
  });
  return withStateDir(config, stateDir);
}

/**
 * Changes to the state directory, and claims it. The default one is created if missing, but a configured one must exist: an unmounted file system
 * must not be mistaken for an empty directory.
 */
async function enterStateDirectory(config: ClusterConfig, log: Logger): Promise<StateLock> {
  const { stateDir, standardDirs } = config.system;
  try {
    if (!namesStateDirectory(config)) createDirectory(stateDir, 0o755);
    if (standardDirs !== undefined) attempt(() => createDirectory(standardDirs.corosync, 0o755));
    process.chdir(stateDir);
    return await claimStateDirectory(claimantOf(config), log);
  } catch (error) {
    throw stateDirectoryError(stateDir, error);
  }
}

function failureOf(error: unknown): { exitCode: number; text: string } {
  if (error instanceof ConfigError) return { exitCode: error.exitCode, text: error.message };
  if (error instanceof StartError) {
    return { exitCode: error.exitCode, text: [error.message, ...corosyncConflict([error])].join('\n') };
  }
  return { exitCode: DaemonExit.FATAL, text: `bug: ${error instanceof Error ? error.stack : String(error)}` };
}
