/**
 * Satellites for TypeScript programs: list them with their parent ring nodes, track them and move them.
 *
 * ```ts
 * import { openSatellites } from 'chorale/satellites';
 *
 * await using satellites = await openSatellites();
 * for (const { nodeId, name, parent, state } of await satellites.list()) console.log(nodeId, name, parent, state);
 * for await (const { nodeId, state } of await satellites.follow()) console.log(nodeId, state);
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { SATELLITES_SERVICE } from '../protocol/satellites.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { SatellitesClient } from './client.js';

export { CsError } from '../../../base/errors.js';
export { SatellitesClient } from './client.js';
export type * from './client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions } from '../../../client/service-client.js';

/** Connects to the daemon on this host. Rejects with a CsError as `connect` does. */
export async function openSatellites(options: ConnectOptions = {}): Promise<SatellitesClient> {
  return new SatellitesClient(await connect(SATELLITES_SERVICE.name, options), { clock: nodeClock });
}
