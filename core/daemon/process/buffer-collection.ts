import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { NativeAddon } from '../../platform/native.js';

/** Half of the least room that V8 leaves between two full collections. */
const GROWTH_BYTES = 4 * 1024 * 1024;

type Collect = (options: { type: 'minor' }) => void;

/**
 * Keeps large messages from causing full collections in this thread. V8 counts the bytes of all ArrayBuffers towards the next full
 * collection, but starts a minor one only for 32 MiB of them. A minor collection frees the same short-lived buffers in a fraction of
 * the time.
 */
export function collectBuffersEarly(native: Pick<NativeAddon, 'BufferWatch'>): void {
  let collect: Collect | undefined;
  new native.BufferWatch(GROWTH_BYTES, () => (collect ??= collector())({ type: 'minor' }));
}

/** Only a context that is created under the flag has the function. The code cache of a later thread needs the flag's old value. */
function collector(): Collect {
  if (globalThis.gc !== undefined) return globalThis.gc as Collect;
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as Collect;
  setFlagsFromString('--no-expose-gc');
  return collect;
}
