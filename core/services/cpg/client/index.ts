/**
 * Closed process groups for TypeScript programs: `import { openCpg } from 'chorale/cpg'`.
 *
 * ```ts
 * const cpg = await openCpg();
 * const events = cpg.events();
 * await cpg.join('greetings');
 * await cpg.multicast(new TextEncoder().encode('hello'), { safe: true });
 * for await (const event of events) console.log(event);
 * ```
 *
 * @packageDocumentation
 */
import { nodeClock } from '../../../platform/node-clock.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { CpgClient, type CpgClientOptions } from './client.js';

export { CsError } from '../../../base/errors.js';
export { CpgClient } from './client.js';
export type * from './client.js';

/** Connection options and client options. The member's process id is `process.pid`. */
export type OpenCpgOptions = ConnectOptions & Pick<CpgClientOptions, 'ringAtJoin'>;

/** Connects to the daemon on this host, or to a simulated or embedded node. Rejects with a CsError as `connect` does. */
export async function openCpg(options: OpenCpgOptions = {}): Promise<CpgClient> {
  const { ringAtJoin = false, ...where } = options;
  return new CpgClient(await connect('cpg', where), {
    pid: options.pid ?? process.pid,
    clock: options.clock ?? nodeClock,
    ringAtJoin,
  });
}
