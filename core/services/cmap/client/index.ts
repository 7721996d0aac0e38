/**
 * The configuration map for TypeScript programs: get, set, increment, list and track typed keys.
 *
 * ```ts
 * import { openCmap } from 'chorale/cmap';
 *
 * await using cmap = await openCmap();
 * await cmap.set('example.limit', 'u32', 10);
 * for await (const [key, { value }] of cmap.entries('totem.')) console.log(key, value);
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { CmapClient, type CmapClientOptions } from './client.js';

export { CsError } from '../../../base/errors.js';
export { CmapClient } from './client.js';
export type * from './client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions } from '../../../client/service-client.js';

/** Where the daemon is, and which map to open. */
export type OpenCmapOptions = ConnectOptions & Pick<CmapClientOptions, 'map'>;

/** Connects to the daemon on this host, or to a simulated or embedded node. Rejects with a CsError as `connect` does. */
export async function openCmap(options: OpenCmapOptions = {}): Promise<CmapClient> {
  const { map = 'icmap', ...where } = options;
  return new CmapClient(await connect('cmap', where), { clock: options.clock ?? nodeClock, map });
}
