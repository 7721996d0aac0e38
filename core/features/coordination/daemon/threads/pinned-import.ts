import { deserialize, serialize } from 'node:v8';
import { toBytes } from '../../../../base/bytes.js';
import { serveLibraries } from '../../../../daemon/loader/libraries.js';
import { hashOf } from '../../protocol/defined.js';
import type { ThreadData } from './messages.js';
import { pinSources, type Sources } from './pinned-sources.js';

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
  const endReads = pinSources(sources);
  beginning();
  const namespace = (await import(url).finally(endReads)) as Record<string, unknown>;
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

/** The node's thread then passes the bytes on without copying them. */
function shared(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(new SharedArrayBuffer(bytes.length));
  copy.set(bytes);
  return copy;
}
