import { readFileSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { attempt } from '../../../../base/errors.js';
import { serveLibrariesIfReplaced } from '../../../../daemon/loader/libraries.js';
import { PluginError } from '../../../../host/contract/errors.js';
import { importError, importPlugin, type ImportOptions } from '../../../../host/loading/import-plugin.js';
import { locatePlugin } from '../../../../host/loading/locate-plugin.js';
import type { Plugin, PluginSettings } from '../../../../host/contract/plugin.js';
import { ownFiles } from '../../../../host/loading/syntax-error-location.js';
import { DEFINITION } from '../../../../client/protocol/sessions.js';
import { checkLimit, limitsOf } from '../../defined/thread.js';
import type { ServiceLimits } from '../../protocol/definition.js';
import type { ThreadData } from './messages.js';
import { NEEDS_LOADER, ServiceWorker, type WorkerEvent, type WorkerLimits } from './service-worker.js';
import { sharedIfWanted } from './shared-thread.js';
import { ThreadedModule } from './threaded-module.js';

/** The keys of a `service` section that override a definition's limits. */
const SETTINGS = { handler_timeout: 'timeoutMs', migrate_timeout: 'migrateTimeoutMs', heap_limit: 'heapMb' } as const;
/** The time for a module's import, unless handlers have more. */
const IMPORT_MS = 30_000;

/** As `importPlugin`, but the module of a defined service is imported only by worker threads. */
export async function importContained(named: string, options: ImportOptions): Promise<Plugin> {
  serveLibrariesIfReplaced();
  const place = locatePlugin(named, options);
  if (!isAbsolute(place) || options.settings?.['worker_thread'] === 'no') return importPlugin(place, options);
  if (!looksLikeEngine(place)) return (await importInThread(place, options)) ?? importPlugin(place, options);
  const plugin = await importPlugin(place, options);
  return (DEFINITION in plugin ? await importInThread(place, options) : undefined) ?? plugin;
}

/** Only an import shows what a module exports. This guess saves other plugins a thread, and a second run of their modules. */
export function looksLikeEngine(file: string): boolean {
  const text = attempt(() => Array.from(ownFiles(file), (one) => readFileSync(one, 'utf8')).join('\n')) ?? '';
  return !text.includes('defineService') && /\bdefinePlugin\b|\bsdk"?\s*:/.test(text);
}

/** Undefined if the plugin has to run on the node's own thread. */
async function importInThread(place: string, { settings = {} }: ImportOptions): Promise<Plugin | undefined> {
  const { pluginOf } = await import('../../defined/plugin.js');
  const { overrides, problem } = readSettings(settings);
  const url = pathToFileURL(place).href;
  const { worker, events, result } = await firstImport({ url, sources: undefined }, workerLimits(overrides));
  if (result.kind !== 'imported' || problem !== undefined) worker.close();
  if (result.kind === 'died') throw await importError(place, new Error(`it ${result.cause}`));
  // A loader that an embedding program has registered works only on its own threads.
  if (result.kind === 'threw' && result.code !== NEEDS_LOADER)
    throw await importError(
      place,
      Object.assign(result.name === 'SyntaxError' ? new SyntaxError() : new Error(), result),
    );
  if (result.kind !== 'imported') return undefined;
  if (problem !== undefined) throw new PluginError('PLUGIN_IMPORT_FAILED', `${place}: ${problem}.`);
  const module = new ThreadedModule(
    { url, sources: result.sources },
    workerLimits({ ...result.outline.limits, ...overrides }),
  );
  module.keep(worker, events);
  const fingerprint = JSON.stringify([result.hash, overrides]);
  return pluginOf({
    ...result.outline,
    fingerprint,
    open: sharedIfWanted(result.outline, (listener) => module.open(listener)),
  });
}

export function workerLimits(own: ServiceLimits = {}): WorkerLimits {
  const limits = limitsOf({ limits: own });
  return { ...limits, importMs: Math.max(IMPORT_MS, limits.timeoutMs) };
}

/** Starts a thread, and waits for the end of its import. The caller closes or keeps the thread. */
export async function firstImport(module: Omit<ThreadData, 'progress'>, limits: WorkerLimits) {
  const events: WorkerEvent[] = [];
  const worker = new ServiceWorker(module, limits, () => undefined);
  const result = await new Promise<WorkerEvent>((resolve) => {
    worker.listener = (event) => {
      events.push(event);
      if (event.kind !== 'stray' && event.kind !== 'handler-line') resolve(event);
    };
  });
  return { worker, events, result };
}

/** A problem counts only for a defined service, because another plugin may use these keys in its own way. */
function readSettings(settings: PluginSettings): { overrides: ServiceLimits; problem: string | undefined } {
  const overrides: Record<string, number> = {};
  const { worker_thread: hasThread = 'yes' } = settings;
  let problem = hasThread === 'yes' ? undefined : `service.worker_thread is "${hasThread}"; give yes or no`;
  for (const [key, limit] of Object.entries(SETTINGS)) {
    if (settings[key] === undefined) continue;
    const wanted = checkLimit(limit, Number(settings[key]));
    if (wanted === undefined) overrides[limit] = Number(settings[key]);
    else problem = `service.${key} is "${settings[key]}"; give ${wanted}`;
  }
  return { overrides, problem };
}
