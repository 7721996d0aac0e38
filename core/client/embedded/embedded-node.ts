import { access, constants, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker, type MessagePort } from 'node:worker_threads';
import { messageOf } from '../../base/errors.js';
import { createDirectory } from '../../platform/create-directory.js';
import { optionalNative } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { packageFolder } from '../../platform/package-folder.js';
import type { EmbeddedSettings, FromNode, ToNode } from '../protocol/embedded.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { ClusterError } from '../protocol/cluster-error.js';
import type { LibraryBindings } from '../ais/library.js';
import { blockThread } from '../session/daemon-bindings.js';
import { openLogPipe } from './log-pipe.js';
import { settingsOf, type EmbeddedOptions } from './options.js';
import { connectToThread, nodeHasStopped } from './port-wire.js';

/** A thread that is blocked in the kernel cannot be ended. */
const THREAD_END_MS = 15_000;

/** A CommonJS bundle has no URL. */
const isSource = import.meta.url?.endsWith('/embedded-node.ts');

/** The thread runs the installed package, also if this file is part of a program's bundle. */
function threadFile(): string {
  try {
    return join(packageFolder(), isSource ? 'core/roles/embedded-thread.ts' : 'dist/core/roles/embedded-thread.js');
  } catch (error) {
    throw new ClusterError('START_FAILED', messageOf(error), { cause: error });
  }
}

/** A node that runs on a thread of this program. The client libraries take it in place of a daemon: `openCpg(cluster.node)`. */
export class EmbeddedNode implements LibraryBindings {
  readonly id: number;
  readonly name: string;
  readonly clock = nodeClock;
  readonly block = blockThread;
  readonly entropy = new NodeEntropy();
  /** Resolves when the node has stopped and released its ports and directory: to the cause, unless this program stopped it. */
  readonly ended: Promise<Error | undefined>;
  readonly #thread: Worker;
  readonly #started: Promise<unknown>;
  /** Resolves if the thread outlasts its node for too long. */
  readonly #overdue: Promise<ClusterError>;
  readonly #ports = new Set<MessagePort>();
  #isRunning = true;

  private constructor(
    file: string,
    settings: EmbeddedSettings,
    log: (line: string) => void,
    cleanUp: () => Promise<void>,
  ) {
    ({ id: this.id, name: this.name } = settings.self);
    const thread = new Worker(file, {
      workerData: settings,
      name: 'chorale',
      // The node closes descriptors that the addon has opened, of which Node.js would warn.
      trackUnmanagedFds: false,
      // The program's own options, such as --input-type and --import, are not meant for this thread.
      ...(!isSource && { execArgv: [] }),
    });
    let cause: Error | undefined;
    let hasStarted = false;
    const stopped = (why: string, options?: ErrorOptions): void => {
      const text = `node "${this.name}" has stopped: ${why}`;
      cause = new ClusterError(hasStarted ? 'NODE_STOPPED' : 'START_FAILED', text, options);
      if (hasStarted) log(`error   [MAIN  ] ${text}`);
    };
    thread.on('error', (error) => stopped(messageOf(error), { cause: error }));
    this.ended = new Promise((resolve) => thread.once('exit', resolve)).then(async () => {
      this.#isRunning = false;
      await cleanUp();
      return cause;
    });
    this.#started = new Promise<void>((resolve, reject) => {
      thread.on('message', (message: FromNode) => {
        if (message.kind === 'log') for (const line of message.lines) log(line.trimEnd());
        else if (message.kind === 'failed') cause = new ClusterError(message.code, message.text);
        else if (message.kind === 'started') resolve(void (hasStarted = true));
        else if (message.reason !== undefined) stopped(message.reason);
      });
      void this.ended.then(reject);
    });
    this.#overdue = new Promise((resolve) => {
      const giveUp = (): void => {
        const cause = `a handler or a disk still blocks its thread, which may hold ${settings.stateDir} and the node's ports`;
        const text = `node "${this.name}" has not stopped: ${cause}. Await "node.ended", or end this program with a signal`;
        log(`error   [MAIN  ] ${text}`);
        resolve(new ClusterError('STOP_FAILED', text));
      };
      thread.on('message', ({ kind }: FromNode) => {
        if (kind !== 'ended') return;
        const timer = setTimeout(giveUp, THREAD_END_MS);
        thread.once('exit', () => clearTimeout(timer));
      });
    });
    this.#thread = thread;
  }

  /** @internal Resolves when the node runs, before it has formed a ring. */
  static async start(
    options: EmbeddedOptions,
    socketPath?: string,
    http?: { port: number; tokenFile: string; services: string[] },
    awaitedServices: readonly string[] = [],
  ): Promise<EmbeddedNode> {
    const settings = settingsOf(options);
    const file = threadFile();
    const { log = (line: string) => void process.stderr.write(`chorale ${settings.self.name}: ${line}\n`) } = options;
    // Only the development node runs without the addon. It then has no native thread that logs.
    const pipe = socketPath !== undefined && optionalNative() === undefined ? undefined : openLogPipe(log);
    const stateDir = await createStateDirectory(settings.stateDir).catch((error: unknown) => {
      pipe?.close();
      throw error;
    });
    const cleanUp = async (): Promise<void> => {
      pipe?.close();
      if (settings.stateDir === undefined) await rm(stateDir, { recursive: true, force: true }).catch(() => undefined);
    };
    const node = new EmbeddedNode(
      file,
      {
        ...settings,
        stateDir,
        isTemporary: settings.stateDir === undefined,
        ...(pipe && { logFd: pipe.fd }),
        ...(socketPath !== undefined && { socketPath }),
        ...(http && { http }),
        awaitedServices,
      },
      log,
      cleanUp,
    );
    await node.#started;
    return node;
  }

  readonly connect = async (service: string): Promise<ServiceConnection> => {
    if (!this.#isRunning) throw nodeHasStopped();
    return connectToThread(this.#thread, service, this.#ports);
  };

  /** @internal The node no longer keeps the process alive. `stop` is called when nothing else does either. */
  whenIdle(stop: () => void): void {
    for (const handle of [this.#thread, ...this.#ports]) handle.unref();
    const idle = (): void => {
      this.#thread.ref();
      stop();
    };
    process.once('beforeExit', idle);
    void this.ended.then(() => process.off('beforeExit', idle));
  }

  /** Leaves the ring gracefully. `close()` of the client calls this. Rejects with STOP_FAILED if the thread does not end. */
  async stop(): Promise<void> {
    this.#thread.ref();
    this.#thread.postMessage({ kind: 'leave' } satisfies ToNode);
    const overdue = await Promise.race([this.ended.then(() => undefined), this.#overdue]);
    if (overdue !== undefined && this.#isRunning) throw overdue;
  }
}

async function createStateDirectory(path: string | undefined): Promise<string> {
  try {
    if (path === undefined) return await mkdtemp(join(tmpdir(), 'chorale-node-'));
    createDirectory(path, 0o700);
    await access(path, constants.W_OK | constants.X_OK);
    return path;
  } catch (error) {
    const text = `the state directory cannot be used (${messageOf(error)}): set "stateDir" to one that this user can write to`;
    throw new ClusterError('START_FAILED', text, { cause: error });
  }
}
