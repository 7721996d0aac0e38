/**
 * Nodes, links, shutdown, kill and reload for TypeScript programs.
 *
 * ```ts
 * import { openCfg } from 'chorale/cfg';
 *
 * await using cfg = await openCfg();
 * for await (const event of await cfg.track()) {
 *   if (event.kind === 'shutdown') await cfg.replyToShutdown(true);
 * }
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { CfgClient } from './client.js';

export { CsError } from '../../../base/errors.js';
export { CfgClient } from './client.js';
export type * from './client.js';
export type { EventStream } from '../../../client/event-stream.js';
export type { CallOptions } from '../../../client/service-client.js';

/** Connects to the daemon on this host. Rejects with a CsError as `connect` does. */
export async function openCfg(options: ConnectOptions = {}): Promise<CfgClient> {
  return new CfgClient(await connect('cfg', options), { clock: nodeClock });
}
