import { readFileSync, writeFileSync, writeSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { deserialize } from 'node:v8';
import threads from 'node:worker_threads';
import { attempt } from '../../../../base/errors.js';
import { collectBuffersEarly } from '../../../../platform/buffer-collection.js';
import { loadNative } from '../../../../platform/native.js';
import { packageFolder } from '../../../../platform/package-folder.js';
import {
  CONSOLE_TO_LOG,
  Field,
  PROGRESS_BYTES,
  PROGRESS_FD,
  type FromThread,
  type ProcessData,
  type ThreadData,
} from './messages.js';

/** The daemon, as a service's thread or process sees it. */
export interface Parent extends Omit<ProcessData, 'daemonPid'> {
  readonly port: {
    postMessage(message: unknown, moved?: ArrayBuffer[]): void;
    on(event: 'message', listener: (job: ArrayBuffer) => void): void;
  };
  readonly progress: Int32Array;
  /** `progress` has changed. */
  stepped(): void;
}

export function connectToParent(): Parent {
  collectBuffersEarly();
  return threads.isMainThread ? parentOfProcess() : parentOfThread();
}

function parentOfThread(): Parent {
  const { progress, ...module } = threads.workerData as ThreadData;
  attempt(() => loadNative().guardHeap(new Uint8Array(progress.buffer, 4 * Field.HEAP, 1)));
  protectDaemon();
  const logsConsole = threads.getEnvironmentData(CONSOLE_TO_LOG) === true;
  return { module, progress, logsConsole, port: threads.parentPort as Parent['port'], stepped: () => undefined };
}

/** Stops the thread before it does anything that could end the daemon. The code then starts again in a process. */
function protectDaemon(): void {
  const { dlopen, kill } = process;
  const ownAddons = `${packageFolder()}native/`;
  const leave = (): never => {
    threads.parentPort!.postMessage({ kind: 'needs-process' } satisfies FromThread);
    // The service's code could catch an exception.
    for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  };
  process.dlopen = (...args) => (args[1].startsWith(ownAddons) ? dlopen.apply(process, args) : leave());
  process.kill = (pid, signal) =>
    signal !== 0 && [0, process.pid].includes(Math.abs(pid)) ? leave() : kill.call(process, pid, signal);
  // Another thread would not have these guards.
  threads.Worker = new Proxy(threads.Worker, { construct: leave });
  syncBuiltinESMExports();
}

function parentOfProcess(): Parent {
  const { daemonPid, ...data } = deserialize(readFileSync(0)) as ProcessData;
  const progress = new Int32Array(Field.HEAP);
  const send = process.send!.bind(process);
  const end = (): void => void process.kill(process.pid, 'SIGKILL');
  process.on('disconnect', end);
  // A handler that loops would not notice that.
  const watch = `setInterval(() => process.ppid === ${daemonPid} || process.kill(process.pid, 'SIGKILL'), 500)`;
  new threads.Worker(watch, { eval: true, execArgv: [], env: {} }).unref();
  // The daemon's protection from the OOM killer is inherited.
  attempt(() => writeFileSync('/proc/self/oom_score_adj', '0'));
  return {
    ...data,
    progress,
    port: { postMessage: (message) => void send(message), on: (event, listener) => process.on(event, listener) },
    stepped: () => void (attempt(() => writeSync(PROGRESS_FD, progress, 0, PROGRESS_BYTES)) ?? end()),
  };
}
