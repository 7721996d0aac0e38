/**
 * Quorum for TypeScript programs: whether this node's partition is quorate, and which nodes are in it.
 *
 * ```ts
 * import { openQuorum } from 'chorale/quorum';
 *
 * await using quorum = await openQuorum();
 * for await (const event of await quorum.track()) {
 *   if (event.kind === 'quorum') console.log(event.quorate, event.members);
 * }
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { QuorumClient } from './client.js';

export { CsError } from '../../../base/errors.js';
export { QuorumClient } from './client.js';
export type * from './client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions, TrackOptions } from '../../../client/service-client.js';

/** Connects to the daemon on this host, or to a simulated or embedded node. Rejects with a CsError as `connect` does. */
export async function openQuorum(options: ConnectOptions = {}): Promise<QuorumClient> {
  return new QuorumClient(await connect('quorum', options), { clock: options.clock ?? nodeClock });
}
