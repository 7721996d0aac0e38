/**
 * Extended virtual synchrony for TypeScript programs: group messages and configuration changes in one total order.
 *
 * ```ts
 * import { openEvs } from 'chorale/evs';
 *
 * await using evs = await openEvs();
 * const events = evs.events();
 * await evs.join('sensors', 'alarms');
 * await evs.mcastJoined(new TextEncoder().encode('hello'));
 * for await (const event of events) console.log(event);
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { EvsClient } from './client.js';

export { CsError } from '../../../base/errors.js';
export { EvsClient } from './client.js';
export type * from './client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions } from '../../../client/service-client.js';

/** Connects to the daemon on this host. Rejects with a CsError as `connect` does. */
export async function openEvs(options: ConnectOptions = {}): Promise<EvsClient> {
  return new EvsClient(await connect('evs', options), { clock: nodeClock });
}
