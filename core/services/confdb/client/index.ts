/**
 * The object database of Corosync 1.x for TypeScript programs.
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
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { CfgClient } from '../../cfg/client/client.js';
import { CmapClient } from '../../cmap/client/client.js';
import type { CallOptions } from '../../../client/service-client.js';
import { ConfdbClient } from './client.js';
import { ServiceStore } from './service-store.js';

export { CsError } from '../../../base/errors.js';
export { ConfdbClient, ConfdbObject } from './client.js';
export type * from './client.js';
export type { CmapEntry, CmapInput, CmapTypeName, CmapTypes } from '../../cmap/client/client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions } from '../../../client/service-client.js';

/** The errors with which Corosync 3 refuses the service. */
const WITHOUT_SERVICE: readonly number[] = [
  CsErrorCode.ERR_LIBRARY,
  CsErrorCode.ERR_NOT_SUPPORTED,
  CsErrorCode.ERR_ACCESS,
];

/** Connects to the daemon on this host. Rejects with a CsError as `connect` does. */
export async function openConfdb(options: ConnectOptions = {}): Promise<ConfdbClient> {
  const reload = async (call?: CallOptions): Promise<void> => {
    using cfg = new CfgClient(await connect('cfg', options), { clock: nodeClock });
    await cfg.reload(call);
  };
  // cmap comes first, so that a daemon which is still starting is not mistaken for one without the service.
  const cmap = new CmapClient(await connect('cmap', options), { clock: nodeClock });
  try {
    const store = new ServiceStore(await connect('confdb', options), { clock: nodeClock });
    cmap.close();
    return new ConfdbClient({ cmap, store, reload, close: () => store.close() });
  } catch (thrown) {
    if (thrown instanceof CsError && WITHOUT_SERVICE.includes(thrown.code))
      return new ConfdbClient({ cmap, reload, close: () => cmap.close() });
    cmap.close();
    throw thrown;
  }
}
