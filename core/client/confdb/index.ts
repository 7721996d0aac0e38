/**
 * The object database of Corosync 1.x for TypeScript programs, on top of cmap.
 *
 * ```ts
 * import { openConfdb } from 'chorale/confdb';
 *
 * await using confdb = await openConfdb();
 * const example = confdb.root.create('example');
 * await example.keyCreate('limit', 'u32', 10);
 * for await (const [key, { value }] of example.keys()) console.log(key, value);
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../platform/node-clock.js';
import { connect } from '../connect.js';
import type { ConnectOptions } from '../connect.js';
import { CfgClient } from '../cfg/client.js';
import { CmapClient } from '../cmap/client.js';
import { ConfdbClient } from './client.js';

export { CsError } from '../../base/errors.js';
export { ConfdbClient, ConfdbObject } from './client.js';
export type * from './client.js';
export type { CmapEntry, CmapInput, CmapTypeName, CmapTypes } from '../cmap/client.js';
export type { EventStream } from '../event-stream.js';
export type { CallOptions } from '../service-client.js';

/** Connects to the daemon on this host. Rejects with a CsError as `connect` does. */
export async function openConfdb(options: ConnectOptions = {}): Promise<ConfdbClient> {
  const cmap = new CmapClient(await connect('cmap', options), { clock: nodeClock });
  return new ConfdbClient({
    cmap,
    reload: async (call) => {
      using cfg = new CfgClient(await connect('cfg', options), { clock: nodeClock });
      await cfg.reload(call);
    },
    close: () => cmap.close(),
  });
}
