import type { DeployedBundle } from '../../../../client/protocol/deployment.js';
import type { Outline, Thread, ThreadListener, ThreadedCode } from '../../defined/thread.js';
import { firstImport, workerLimits } from '../threads/import.js';
import { sharedIfWanted } from '../threads/shared-thread.js';
import { BUNDLE_URL } from '../threads/messages.js';
import { ThreadedModule } from '../threads/threaded-module.js';

/** An error of a bundle is sent to all members. */
const MAX_PROBLEM_LENGTH = 500;

/** Imports a bundle in a thread, which ends unless it is kept. Resolves to undefined if it is no defined service. */
export async function importBundle(
  chunks: readonly Uint8Array[],
  keeps?: (outline: Outline, module: ThreadedModule) => boolean,
): Promise<Outline | undefined> {
  const source = moduleOf(chunks);
  const { worker, events, result } = await firstImport(source, workerLimits());
  if (result.kind === 'imported') {
    const module = new ThreadedModule(source, workerLimits(result.outline.limits));
    if (keeps?.(result.outline, module)) module.keep(worker, events);
    else worker.close();
    return result.outline;
  }
  worker.close();
  if (result.kind === 'died') throw new Error(`it ${result.cause}`);
  if (result.kind === 'threw') {
    const place = /\n +at .*\/deployed\/(\S+:\d+):\d+/.exec(result.stack)?.[1];
    throw new Error(`${result.name}: ${result.message}`.slice(0, MAX_PROBLEM_LENGTH) + (place ? ` (${place})` : ''));
  }
  return undefined;
}

/** A service that has threads on this node. */
interface ActiveService {
  readonly threads: Set<Thread>;
  tried?: { readonly bundle: number; readonly module: ThreadedModule } | undefined;
}

/** The threads of a node's bundles. Their starts are most of a deployment's work, so the one that has tried a bundle also runs it. */
export class Bundles {
  private readonly active = new Map<string, ActiveService>();

  tryImport(bundle: number, chunks: readonly Uint8Array[]): Promise<Outline | undefined> {
    return importBundle(chunks, ({ name }, module) => {
      const service = this.active.get(name);
      if (service === undefined) return false;
      service.tried?.module.dropSpare();
      service.tried = { bundle, module };
      return true;
    });
  }

  /** A thread starts only with its first job, so that a service which is idle on this node costs none. */
  codeOf({ id, outline }: DeployedBundle, chunks: readonly Uint8Array[]): ThreadedCode {
    const code = outline as Outline;
    let module: ThreadedModule | undefined;
    const start = (listener: ThreadListener): Thread => {
      const service: ActiveService = this.active.get(code.name) ?? { threads: new Set() };
      this.active.set(code.name, service);
      if (service.tried?.bundle === id) {
        module = service.tried.module;
        service.tried = undefined;
      }
      const thread = (module ??= new ThreadedModule(moduleOf(chunks), workerLimits(code.limits))).open(listener);
      service.threads.add(thread);
      return thread;
    };
    return {
      ...code,
      fingerprint: String(id),
      open: sharedIfWanted(code, (listener) => {
        let thread: Thread | undefined;
        return {
          send: (job) => (thread ??= start(listener)).send(job),
          kill: () => thread?.kill?.(),
          close: () => thread && this.close(code.name, thread),
        };
      }),
    };
  }

  private close(name: string, thread: Thread): void {
    const service = this.active.get(name);
    thread.close();
    if (!service?.threads.delete(thread) || service.threads.size > 0) return;
    service.tried?.module.dropSpare();
    this.active.delete(name);
  }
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
