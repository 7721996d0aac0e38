/**
 * The rings of a cluster that has several: which are connected, through which gateways, and whether this side has the majority.
 *
 * ```ts
 * import { openRings } from 'chorale/rings';
 *
 * await using rings = await openRings();
 * for (const { name, state, roundTripMs } of (await rings.status()).rings) console.log(name, state, roundTripMs);
 * for await (const { majority } of rings.follow()) console.log(majority?.hasMajority);
 * ```
 *
 * @packageDocumentation
 */
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { nodeClock } from '../../../platform/node-clock.js';
import { RINGS_SERVICE } from '../protocol/rings.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { RingsClient } from './client.js';

export { CsError } from '../../../base/errors.js';
export { RingsClient } from './client.js';
export type {
  BackboneView,
  BacklogView,
  MajorityView,
  RefusedPeerView,
  RingView,
  RingsView,
} from '../../../client/protocol/control.proto.js';
export type { CallOptions } from '../../../client/service-client.js';

/** Connects to the daemon on this host. Rejects with a CsError as `connect` does; ERR_NOT_SUPPORTED without a `rings` section. */
export async function openRings(options: ConnectOptions = {}): Promise<RingsClient> {
  try {
    return new RingsClient(await connect(RINGS_SERVICE, options), { clock: nodeClock });
  } catch (error) {
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_NOT_SUPPORTED) throw error;
    const text =
      'this node is not connected to other rings: it must be a ring node with a "rings" section in its configuration';
    throw new CsError('ERR_NOT_SUPPORTED', text);
  }
}
