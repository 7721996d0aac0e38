/**
 * Votequorum for TypeScript programs: read and set votes, or act as a quorum device.
 *
 * ```ts
 * import { openVotequorum } from 'chorale/votequorum';
 *
 * await using votequorum = await openVotequorum();
 * const { totalVotes, quorum, quorate } = await votequorum.info();
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { VotequorumClient } from './client.js';

export { CsError } from '../../../base/errors.js';
export { VotequorumClient, VotequorumQdevice } from './client.js';
export type * from './client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions, TrackOptions } from '../../../client/service-client.js';

/** Connects to the daemon on this host, or to a simulated or embedded node. Rejects with a CsError as `connect` does. */
export async function openVotequorum(options: ConnectOptions = {}): Promise<VotequorumClient> {
  return new VotequorumClient(await connect('votequorum', options), { clock: options.clock ?? nodeClock });
}
