import { B_01_01 } from 'chorale/sdk/library';
import type { ConnectOptions } from 'chorale/sdk/library';
import type { AmfCallbacks } from '../client.js';
import { AmfLibrary } from '../index.js';
import type { Amf } from '../index.js';

/** A connection to AMF. */
export type OpenAmf = Amf & { close(): void };

/** `changed` is called after `follow`. */
export async function openAmf(where: ConnectOptions, changed?: AmfCallbacks['changed']): Promise<OpenAmf> {
  const amf = await new AmfLibrary(where).initialize({ ...(changed && { changed }) }, B_01_01, {
    dispatch: 'automatic',
  });
  return Object.assign(amf, { close: () => void amf.finalize().catch(() => undefined) });
}
