import fs from 'node:fs';
import module from 'node:module';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { toBytes } from '../../../../base/bytes.js';
import { hooksUrl, requiredLibrary, serveLibraries, type Loader } from '../../../../daemon/loader/libraries.js';
import { hashOf } from '../../protocol/defined.js';
import type { ThreadData } from './messages.js';
import { BUNDLE_URL, CHORALE, initialize, load, notBundled, resolve, type Sources } from './source-hooks.js';

const OWN_CODE = new URL('../../../../', import.meta.url).href;
/** The file that imports the service: see `SERVICE_THREAD` in esbuild.config.js. */
const IMPORTER = new URL('coordination/daemon/threads/start.cjs', OWN_CODE).href;

/**
 * Imports a module from the sources that an earlier thread has read, or else reads them and returns them with their hash. A service's files may
 * already be those of its next version when a thread starts. Call it once in a thread.
 */
export async function importPinned(
  { url, sources: pinned, bundle }: Omit<ThreadData, 'progress'>,
  beginning: () => void,
) {
  const sources: Sources = pinned === undefined ? new Map() : deserialize(Buffer.from(pinned));
  if (bundle !== undefined)
    sources.set(`load ${url}`, { format: 'module', source: new TextDecoder().decode(bundle.slice()) });
  if (bundle !== undefined) process.setSourceMapsEnabled(true);
  // start.ts offers the libraries when this bundle has been evaluated.
  await Promise.resolve();
  serveLibraries();
  const collect = pinModules(sources);
  pinCommonJs(sources);
  // See pinned-reads.ts.
  const files = Object.assign(fs.readFileSync, { sources: sources as Sources | undefined });
  beginning();
  const namespace = (await import(url).finally(() => (files.sources = undefined))) as Record<string, unknown>;
  collect();
  if (pinned !== undefined || bundle !== undefined) return { namespace, sources: pinned, hash: 0 };
  return { namespace, sources: shared(serialize(sources)), hash: hashOfTexts(sources) };
}

/** It does not depend on the files' paths or their order, which may differ between nodes. */
function hashOfTexts(sources: Sources): number {
  let hash = 0;
  for (const [question, answer] of sources) {
    const text = question.startsWith('read ') ? answer : (answer as { source?: unknown }).source;
    if (text) hash = (hash + hashOf(toBytes(text, question))) % 2 ** 52;
  }
  return hash;
}

/** Returns the function that completes `sources`. */
function pinModules(sources: Sources): () => void {
  const data = { sources, ownCode: OWN_CODE, importer: IMPORTER };
  const { registerHooks } = module as unknown as Loader;
  if (registerHooks !== undefined) {
    initialize(data);
    registerHooks({ resolve, load });
    return () => undefined;
  }
  const { port1, port2: port } = new MessageChannel();
  module.register(hooksUrl(new URL('./source-hooks.js', import.meta.url)), {
    data: { ...data, port },
    transferList: [port],
  });
  return () => {
    for (let next; (next = receiveMessageOnPort(port1));) sources.set(...(next.message as [string, unknown]));
    port1.close();
  };
}

/** The hooks of Node.js 20 do not see `require`. */
function pinCommonJs(sources: Sources): void {
  const loader = module as unknown as Loader;
  const find = loader._resolveFilename.bind(loader);
  loader._resolveFilename = (request, parent, ...rest) => {
    const library = CHORALE.test(request) ? requiredLibrary(request) : undefined;
    if (library !== undefined) return library;
    if (parent?.filename === fileURLToPath(BUNDLE_URL) && !module.isBuiltin(request)) throw notBundled(request);
    const question = `require ${request} ${parent?.filename} ${JSON.stringify(rest[1])}`;
    if (!sources.has(question)) sources.set(question, find(request, parent, ...rest));
    return sources.get(question) as string;
  };
}

/** The node's thread then passes the bytes on without copying them. */
function shared(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(new SharedArrayBuffer(bytes.length));
  copy.set(bytes);
  return copy;
}
