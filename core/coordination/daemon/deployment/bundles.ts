import type { Release } from '../../../protocol/deployment.js';
import type { Outline, Thread, ThreadedCode } from '../../defined/thread.js';
import { firstImport, workerLimits } from '../threads/import.js';
import { sharedIfWanted } from '../threads/shared-thread.js';
import { BUNDLE_URL } from '../threads/source-hooks.js';
import { ThreadedModule } from '../threads/threaded-module.js';

/** An error of a bundle is sent to all members. */
const MAX_PROBLEM_LENGTH = 500;

/** Imports a bundle in a thread, and ends that. Rejects with the reason if it is no service. */
export async function importBundle(chunks: readonly Uint8Array[]): Promise<Outline> {
  const { worker, result } = await firstImport(moduleOf(chunks), workerLimits());
  worker.close();
  if (result.kind === 'imported') return result.outline;
  if (result.kind === 'died') throw new Error(`it ${result.cause}`);
  if (result.kind === 'threw') {
    const place = /\n +at .*\/deployed\/(\S+:\d+):\d+/.exec(result.stack)?.[1];
    throw new Error(`${result.name}: ${result.message}`.slice(0, MAX_PROBLEM_LENGTH) + (place ? ` (${place})` : ''));
  }
  throw new Error('its default export is not the unchanged result of defineService');
}

/** A thread starts only with its first job, so that a service which is idle on this node costs none. */
export function bundledCode({ id, outline }: Release, chunks: readonly Uint8Array[]): ThreadedCode {
  const code = outline as Outline;
  let module: ThreadedModule | undefined;
  return {
    ...code,
    fingerprint: String(id),
    open: sharedIfWanted(code, (listener) => {
      let thread: Thread | undefined;
      const start = (): Thread =>
        (module ??= new ThreadedModule(moduleOf(chunks), workerLimits(code.limits))).open(listener);
      return { send: (job) => (thread ??= start()).send(job), close: () => thread?.close() };
    }),
  };
}

/** In shared memory, so that the start of a thread copies nothing. */
function moduleOf(chunks: readonly Uint8Array[]) {
  const bundle = new Uint8Array(new SharedArrayBuffer(chunks.reduce((bytes, { length }) => bytes + length, 0)));
  let at = 0;
  for (const chunk of chunks) {
    bundle.set(chunk, at);
    at += chunk.length;
  }
  return { url: BUNDLE_URL, sources: undefined, bundle };
}
