// Module hooks that remember what they find. Before Node.js 22.15 they run on a thread of their own, and return promises.
import { isBuiltin, type LoadFnOutput, type ResolveFnOutput, type ResolveHookContext } from 'node:module';
import type { MessagePort } from 'node:worker_threads';

/** The answers of the module loaders, by question. */
export type Sources = Map<string, unknown>;

export interface HookData {
  readonly sources: Sources;
  /** The URL of Chorale's own code, which is not remembered. */
  readonly ownCode: string;
  /** The file of Chorale that imports the service. */
  readonly importer: string;
  /** Gets each new entry, if the hooks have only a copy of `sources`. */
  readonly port?: MessagePort;
}

type Next<Context, Output> = (name: string, context: Context) => Output | Promise<Output>;

export const CHORALE = /^chorale(\/|$)/;

/** The name of a deployed service's module. There is no such file. */
export const BUNDLE_URL = 'file:///deployed/bundle.mjs';

let data: HookData;

/** It has the code of a missing module, which a package may catch for an optional dependency. */
export function notBundled(specifier: string): Error {
  const text = `"${specifier}" is not in the bundle: import it by a constant name, and deploy where esbuild is installed`;
  return Object.assign(new Error(text), { code: 'MODULE_NOT_FOUND' });
}

export function initialize(given: HookData): void {
  data = given;
}

export function resolve(
  specifier: string,
  context: ResolveHookContext,
  next: Next<ResolveHookContext, ResolveFnOutput>,
) {
  // Another copy of Chorale beside the service need not fit this daemon's threads.
  if (CHORALE.test(specifier)) return next(specifier, { ...context, parentURL: data.importer });
  if (specifier === BUNDLE_URL) return { url: specifier, format: 'module', shortCircuit: true };
  if (context.parentURL === BUNDLE_URL && !isBuiltin(specifier)) throw notBundled(specifier);
  if (context.parentURL !== data.importer && context.parentURL?.startsWith(data.ownCode))
    return next(specifier, context);
  return remembered(`resolve ${specifier} ${context.parentURL} ${[...context.conditions]}`, () =>
    next(specifier, context),
  );
}

export function load(url: string, context: object, next: Next<object, LoadFnOutput>) {
  if (!url.startsWith('file:') || url.startsWith(data.ownCode)) return next(url, context);
  return remembered(`load ${url}`, () => next(url, context));
}

function remembered<T extends object>(question: string, ask: () => T | Promise<T>): T | Promise<T> {
  // Node.js may move a source's buffer to another thread.
  if (data.sources.has(question)) return { ...(structuredClone(data.sources.get(question)) as T), shortCircuit: true };
  const keep = (answer: T): T => {
    if (data.port === undefined) data.sources.set(question, structuredClone(answer));
    else data.port.postMessage([question, answer]);
    return answer;
  };
  const answer = ask();
  return answer instanceof Promise ? answer.then(keep) : keep(answer);
}
