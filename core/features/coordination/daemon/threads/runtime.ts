import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { pathToFileURL } from 'node:url';
import { serialize } from 'node:v8';
import { getEnvironmentData, type Worker } from 'node:worker_threads';
import { messageOf } from '../../../../base/errors.js';
import { withLargerNewSpace } from '../../../../daemon/process/new-space.js';
import { optionalNative } from '../../../../platform/native.js';
import { atOrdinaryPriority } from '../../../../platform/ordinary-priority.js';
import { packageFolder } from '../../../../platform/package-folder.js';
import * as entries from '../../../../daemon/loader/start-entry.js';
import {
  CONSOLE_TO_LOG,
  Field,
  Heap,
  PROGRESS_BYTES,
  PROGRESS_FD,
  exited,
  postBytes,
  type FromThread,
  type ProcessData,
  type ThreadData,
} from './messages.js';

/** The bundle of start.ts, also for a node that runs from its sources. */
const main = (): URL =>
  pathToFileURL(`${packageFolder()}dist/core/features/coordination/daemon/threads/start.bundle.cjs`);
const LOADER_OPTION = /^(?:-r|--require|--import|--(?:experimental-)?loader|-C|--conditions)(=|$)/;

/** A worker thread or a child process that runs a service's code, and keeps `ThreadData.progress` up to date. */
export interface Runtime {
  send(job: Uint8Array): void;
  /** Lets the node's event loop end meanwhile. */
  unref(): void;
  /** It does not wait, because a thread in a system call ends only when that returns. */
  terminate(): void;
  /** The size of the process in which the code runs. */
  residentMb(): number;
}

export interface RuntimeListener {
  message(message: FromThread): void;
  ended(cause: string): void;
}

export function fullHeap(heapMb: number): string {
  return `has exceeded the memory limit of ${heapMb} MiB: correct it, or raise limits.heapMb`;
}

export function startThread(workerData: ThreadData, heapMb: number, listener: RuntimeListener): Runtime {
  const resourceLimits = { maxOldGenerationSizeMb: heapMb };
  const create = (): Worker => entries.startThread(main(), { workerData, resourceLimits, name: 'service' });
  const worker = atOrdinaryPriority(optionalNative(), () => withLargerNewSpace(create));
  let failure: string | undefined;
  worker.on('message', listener.message);
  worker.on('error', (error: NodeJS.ErrnoException) => {
    failure =
      error?.code === 'ERR_WORKER_OUT_OF_MEMORY' ? fullHeap(heapMb) : `has ended its thread with ${messageOf(error)}`;
  });
  worker.on('exit', (code) => listener.ended(failure ?? exited(code)));
  // The C heap would keep the memory of the thread's buffers. The trim holds locks of that heap, and so keeps this priority.
  worker.on('exit', () => optionalNative()?.trimHeap());
  return {
    send: (job) => postBytes(worker, job),
    unref: () => worker.unref(),
    terminate: () => {
      void worker.terminate();
      worker.unref();
      Atomics.store(workerData.progress, Field.HEAP, Heap.TERMINATED);
    },
    residentMb: () => process.memoryUsage.rss() / 2 ** 20,
  };
}

/** The code runs on the main thread of the process, where any addon or loader works. */
export function startProcess({ progress, ...module }: ThreadData, heapMb: number, listener: RuntimeListener): Runtime {
  const child = atOrdinaryPriority(optionalNative(), () =>
    entries.startProcess(main(), [], {
      execArgv: [...loaderOptions(process.execArgv), `--max-old-space-size=${heapMb}`],
      stdio: ['pipe', 'inherit', 'inherit', 'ipc', 'pipe'],
      serialization: 'advanced',
      // A signal to either process group must not reach the other.
      detached: true,
    }),
  );
  const ignore = (): void => undefined;
  child.on('error', (error) => listener.ended(`has no process, because ${messageOf(error)}`));
  if (child.pid === undefined) throw new Error('no process can be started');
  const data: ProcessData = {
    module,
    daemonPid: process.pid,
    logsConsole: getEnvironmentData(CONSOLE_TO_LOG) === true,
  };
  child.stdin!.on('error', ignore).end(serialize(data));
  const steps = (child.stdio[PROGRESS_FD] as Socket).on('error', ignore).on('data', stepReader(progress));
  child.on('message', listener.message);
  // The last step has been read by then, and names the handler.
  child.on('close', (code, signal) => {
    const remedy = `correct its native code${signal === 'SIGABRT' ? ', or raise limits.heapMb if its heap was full' : ''}`;
    listener.ended(signal === null ? exited(code) : `has crashed with ${signal}: ${remedy}`);
  });
  return {
    send: (job) => child.send(new Uint8Array(job).buffer, ignore),
    unref: () => [child, child.channel, steps].forEach((handle) => handle?.unref()),
    terminate: () => child.kill('SIGKILL'),
    residentMb: () => Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid!}/status`, 'utf8'))![1]) / 1024,
  };
}

/** Whether a process would get a module loader that may not work in threads. */
export function hasLoader(): boolean {
  return loaderOptions([...process.execArgv, ...(process.env['NODE_OPTIONS']?.split(' ') ?? [])]).length > 0;
}

/** Other options of an embedding program, such as `--eval`, would change what the process runs. */
function loaderOptions(options: readonly string[]): string[] {
  return options.filter(
    (option, at) => LOADER_OPTION.test(option) || LOADER_OPTION.exec(options[at - 1] ?? '')?.[1] === '',
  );
}

function stepReader(progress: Int32Array): (chunk: Buffer) => void {
  let rest = Buffer.alloc(0);
  return (chunk) => {
    const bytes = Buffer.concat([rest, chunk]);
    const end = bytes.length - (bytes.length % PROGRESS_BYTES);
    if (end > 0) new Uint8Array(progress.buffer).set(bytes.subarray(end - PROGRESS_BYTES, end));
    rest = bytes.subarray(end);
  };
}
