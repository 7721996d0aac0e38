/** The thread that runs a user's configuration module. An uncaught error ends only this thread. */
import { pathToFileURL } from 'node:url';
import { parentPort, workerData } from 'node:worker_threads';
import type { ReadConfig, WatchConfig } from '../../../base/config-module.js';
import { causesOf, messageOf } from '../../../base/errors.js';

export type ToModule = { readonly kind: 'read'; readonly id: number } | { readonly kind: 'watch' };

export type FromModule =
  | { readonly kind: 'text'; readonly id: number; readonly text: string | Uint8Array }
  | { readonly kind: 'failed'; readonly id: number; readonly problem: string }
  | { readonly kind: 'changed' };

interface ConfigModule {
  readonly default?: ReadConfig;
  readonly watch?: WatchConfig;
}

const post = (message: FromModule): void => parentPort!.postMessage(message);
const imported = import(pathToFileURL(workerData as string).href) as Promise<ConfigModule>;
let isWatching = false;
let notice: NodeJS.Timeout | undefined;

/** An editor or a deployment writes in several steps, which should cause one reload. */
const SETTLE_MS = 100;

function changed(): void {
  notice ??= setTimeout(() => {
    notice = undefined;
    post({ kind: 'changed' });
  }, SETTLE_MS);
}

async function read({ default: provide, watch }: ConfigModule): Promise<string | Uint8Array> {
  if (typeof provide !== 'function') throw new Error('its default export is not a function');
  if (watch !== undefined && typeof watch !== 'function') throw new Error('its export "watch" is not a function');
  const text: unknown = await provide();
  // The value itself may have secrets.
  if (typeof text !== 'string' && !(text instanceof Uint8Array))
    throw new Error(`it has returned ${text === null ? 'null' : `the type ${typeof text}`}, and not a text`);
  if (text.length === 0) throw new Error('it has returned an empty text');
  return text;
}

/** `fetch` names the reason only in its cause. */
function problemOf(error: unknown): string {
  const [, ...causes] = causesOf(error);
  return [error, ...causes].map(messageOf).join(': ');
}

async function serve(request: ToModule): Promise<void> {
  const module = await imported;
  if (request.kind === 'read') {
    const { id } = request;
    return read(module).then(
      (text) => post({ kind: 'text', id, text }),
      (error: unknown) => post({ kind: 'failed', id, problem: problemOf(error) }),
    );
  }
  if (typeof module.watch !== 'function') return;
  if (!isWatching) void module.watch(changed);
  isWatching = true;
  // The text may have changed while nothing watched it.
  changed();
}

parentPort!.on('message', (request: ToModule) => void serve(request));
