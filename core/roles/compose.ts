import { statSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { messageOf } from '../base/errors.js';
import type { ClusterConfig } from '../daemon/config/model.js';
import { importContained } from '../features/coordination/daemon/threads/import.js';
import { ExitCode, StartError } from '../host/contract/errors.js';
import type { ChoraleNode, NodeBindings } from '../daemon/node/node.js';
import { socketPath } from '../client/protocol/socket-path.js';
import { KeyRing } from '../daemon/encryption/key-ring.js';
import { checkClientSockets } from '../daemon/libqb-server.js';
import { CodeCollector } from '../daemon/recorder/plugin-code.js';
import { importAtStart, importServices, type ImportedServices } from '../daemon/node-plugins.js';
import { openAloneTransport, readKeys } from '../daemon/node-transport.js';
import { dependencies, type DaemonOptions } from '../daemon/parts/dependencies.js';
import { Composition } from '../daemon/parts/part.js';
import { NO_RECORDER, recorderPart } from '../daemon/parts/recorder.js';
import { pluginsPart, reloadPart } from '../daemon/parts/reload.js';
import { roleOf } from './index.js';
import type { Role } from '../daemon/parts/role.js';

/** The daemon's exit code, with a reason unless the shutdown was requested. */
export interface DaemonEnd {
  readonly exitCode: number;
  readonly reason?: string;
}

/** A running daemon: a node on real sockets, files and time, and the socket its clients use. */
export interface Daemon {
  readonly node: ChoraleNode;
  /** The path by which clients address this daemon. */
  readonly socketPath: string;
  /** The configuration in use. */
  readonly config: ClusterConfig;
  /** @internal See `Part.ready`. */
  ready(): Promise<unknown>;
  /** Rereads and applies the configuration. Resolves to a message for the operator; rejects if the configuration has errors. */
  reload(): Promise<string>;
  /** Leaves the ring gracefully and closes everything. A second call waits for the first. */
  leave(): Promise<void>;
  /** The first part of `leave`, which lasts for as long as it makes progress. A second call waits for the first. */
  handOver(): Promise<void>;
  /** @internal The first part of `handOver`. The node still serves its clients afterwards, but takes no more work. */
  stopWorkloads(): Promise<void>;
  /** Is told every second what the handover waits for. */
  onHandoverProgress: ((text: string) => void) | undefined;
  /** Resolves when the daemon has ended, for whatever reason. */
  readonly ended: Promise<DaemonEnd>;
}

/** Builds and starts a daemon. On failure it leaves nothing running and rejects with a StartError that carries the exit code. */
export async function createDaemonNode(options: DaemonOptions): Promise<Daemon> {
  const { config } = options;
  checkStateDirectory(config.system.stateDir);
  const { flightRecorder } = config.system;
  const code = flightRecorder && new CodeCollector(options.logging.loggerOf('MAIN'), flightRecorder.limitBytes);
  const importPlugin = code?.wrap(importContained) ?? importContained;
  const { imported, failed } = options.invocation
    ? await importAtStart(importPlugin, config)
    : { imported: await importServices(importPlugin, config, config.services), failed: [] };
  const daemon = new RunningDaemon({ ...options, ...(code && { code }) }, imported, importPlugin);
  await daemon.assemble(daemon.role.openTransport);
  daemon.get(pluginsPart).plugins.startsWithout(failed);
  await daemon.start();
  return daemon;
}

/**
 * A dry run of the start: loads plugins and services and checks sockets. Its only external effect is to bind the node's ports briefly.
 * Resolves to the errors that a real start would fail with.
 * @param portsAreFree false if a running daemon, possibly this one, holds the ports
 */
export async function tryDaemonNode(
  options: DaemonOptions,
  services: Promise<ImportedServices>,
  portsAreFree: boolean,
): Promise<StartError[]> {
  const { config } = options;
  const errors: StartError[] = [];
  const attempt = async (step: () => Promise<unknown>): Promise<void> => {
    try {
      await step();
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      errors.push(error);
    }
  };
  const { loggerOf } = options.logging;
  const small = { slots: 64, largeSlots: 1, bindAttempts: 1 };
  // If the key cannot be read, continue without it to find the other errors.
  let keys = new KeyRing(loggerOf('KNET'));
  await attempt(async () => {
    keys = readKeys(config, loggerOf('KNET'));
  });
  await attempt(async () => {
    const daemon = new RunningDaemon(options, await services);
    daemon.bind(recorderPart, NO_RECORDER);
    await daemon.assemble(() => openAloneTransport(config, small, loggerOf, keys));
    const { serviceNames } = daemon.node.hub;
    daemon.node.crash();
    if (portsAreFree) checkClientSockets(serviceNames, daemon.socketPath);
  });
  if (portsAreFree) {
    await attempt(async () => (await roleOf(config).openTransport(config, small, loggerOf, keys)).transport.close());
  }
  return errors;
}

/** Builds, starts and stops the parts of the configuration's role. */
class RunningDaemon extends Composition implements Daemon {
  readonly role: Role;
  readonly socketPath: string;
  readonly ended: Promise<DaemonEnd>;
  onHandoverProgress: Daemon['onHandoverProgress'];
  private workloadStop: Promise<void> | undefined;
  private handover: Promise<void> | undefined;
  private leaving: Promise<void> | undefined;
  private end!: (end: DaemonEnd) => void;

  constructor(options: DaemonOptions, configured: ImportedServices, importPlugin = importContained) {
    super(options.config, options.logging.loggerOf, configured, importPlugin);
    this.role = options.role ?? roleOf(options.config);
    this.socketPath = options.socketPath ?? socketPath(this.config.system.runName);
    this.ended = new Promise((resolve) => (this.end = resolve));
    this.bind(dependencies.options, { ...options, socketPath: this.socketPath });
    this.bind(dependencies.shutdown, (exitCode, reason) => {
      if (exitCode === 0) return void this.leave();
      this.node.crash();
      void this.stop({ exitCode, reason });
    });
  }

  async assemble(openTransport: Role['openTransport']): Promise<void> {
    this.bind(dependencies.openTransport, openTransport);
    const bindings = await this.build(this.role.parts, 'create');
    const recorder = this.get(recorderPart);
    this.attach(recorder.createNode(bindings as NodeBindings));
    const { host } = this.node;
    host.interceptUncaught((error) => recorder.command('uncaught', error, () => host.failUncaught(error)));
  }

  async start(): Promise<void> {
    try {
      for (const part of this.parts) await part.start?.();
    } catch (error) {
      this.node.crash();
      await this.stop({ exitCode: ExitCode.SERVICE_ENGINE });
      if (error instanceof StartError) throw error;
      throw new StartError(ExitCode.SERVICE_ENGINE, messageOf(error), { cause: error });
    }
  }

  ready(): Promise<unknown> {
    return Promise.all(this.parts.flatMap((part) => part.ready?.() ?? []));
  }

  reload(): Promise<string> {
    return this.get(reloadPart).request();
  }

  leave(): Promise<void> {
    return (this.leaving ??= this.leaveRing().then(() => this.stop(this.plannedEnd)));
  }

  /** A lost state must not pass for a clean stop. */
  private get plannedEnd(): DaemonEnd {
    const failures = this.node.host.storeFailures;
    return failures.length === 0
      ? { exitCode: 0 }
      : { exitCode: ExitCode.STATE_DIRECTORY, reason: failures.join('\n') };
  }

  handOver(): Promise<void> {
    // The request may come from inside an engine.
    return (this.handover ??= nextTurn()
      .then(() => this.workloadStop)
      .then(() => this.runStop('plannedStop', 'prepareStop')));
  }

  stopWorkloads(): Promise<void> {
    return this.handover ?? (this.workloadStop ??= this.runStop('stopWorkloads', 'stopWorkloads'));
  }

  private async runStop(
    command: 'plannedStop' | 'stopWorkloads',
    method: 'prepareStop' | 'stopWorkloads',
  ): Promise<void> {
    if (this.node.state === 'crashed' || this.node.state === 'left') return;
    const prepare = () => this.node.host[method]((text) => this.onHandoverProgress?.(text));
    const prepared = new Promise((resolve) => this.get(recorderPart).command(command, null, () => resolve(prepare())));
    await Promise.race([prepared, this.ended]);
  }

  private async leaveRing(): Promise<void> {
    await this.handOver();
    await this.node.leave();
  }

  /** Stops all parts synchronously, so that none serves a stopped node, and then awaits their pending work. */
  private async stop(end: DaemonEnd): Promise<void> {
    await Promise.all([...this.parts].reverse().map((part) => part.stop?.()));
    this.end(end);
  }
}

function checkStateDirectory(path: string): void {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) {
    throw new StartError(
      ExitCode.STATE_DIRECTORY,
      `the state directory ${path} does not exist: create it, or set system.state_dir to one that does.`,
    );
  }
}
