import { CsError } from '../../base/errors.js';
import { operatorDenial } from '../../base/grant.js';
import type { Logger } from '../../base/logger.js';
import { USER_SERVICE_IDS } from '../../base/service-table.js';
import { refuseOperation } from '../contract/refusals.js';
import { RequestPostponed, type Client, type RequestHandler } from '../contract/client-handling.js';
import type { Administered } from '../contract/roles.js';
import type { ServiceEngine } from '../contract/service-engine.js';

type Caller = Pick<Client, 'pid' | 'uid' | 'satellite'>;

const NONE: readonly number[] = [];

export function describeClient({ pid, uid, satellite }: Caller): string {
  return `uid ${uid}, pid ${pid}${satellite ? ` on satellite ${satellite}` : ''}`;
}

/** Writes the log line that every administrative call gets. */
export function logAdministrative(log: Logger, caller: Caller, service: string, call: string): void {
  log.log('notice', `Administrative call by ${describeClient(caller)}: ${service}: ${call}`);
}

/** A plugin that declares nothing is granted as a whole. Chorale's own services are not, so that an omission opens none of them. */
export function grantedRequestsOf({
  id,
  grantedRequests,
}: ServiceEngine): NonNullable<ServiceEngine['grantedRequests']> {
  return grantedRequests ?? (id >= USER_SERVICE_IDS.first && id <= USER_SERVICE_IDS.last ? 'all' : NONE);
}

/** Throws ERR_ACCESS for a client with a grant if the service has no request for it. */
export function checkGrantable(engine: ServiceEngine, client: Client): void {
  if (client.grant === undefined || grantedRequestsOf(engine).length > 0) return;
  throw new CsError(
    'ERR_ACCESS',
    `service "${engine.name}" is only for operators: be root, or a user of a uidgid section`,
  );
}

/** The engine's request handlers. Only those that are for operators are wrapped, so the others cost no check. */
export function guardedRequests(
  engine: ServiceEngine,
  administered: Administered | undefined,
  log: Logger,
): (RequestHandler | undefined)[] {
  const granted = grantedRequestsOf(engine);
  return Array.from(engine.requests ?? [], (handle, id): RequestHandler | undefined => {
    const name = administered?.administrativeRequests[id];
    const isGranted = granted === 'all' || granted.includes(id);
    if (handle === undefined || (isGranted && name === undefined)) return handle;
    return (client, request) => {
      if (client.grant !== undefined && !isGranted) {
        const reason = operatorDenial(engine.name, id);
        if (engine.takesBatches !== true) throw new CsError('ERR_ACCESS', reason);
        return refuseOperation(client, request, 'ERR_ACCESS', reason);
      }
      let isPostponed = false;
      try {
        return handle.call(engine, client, request);
      } catch (thrown) {
        isPostponed = thrown instanceof RequestPostponed;
        throw thrown;
      } finally {
        if (name !== undefined && !isPostponed) logAdministrative(log, client, engine.name, name);
      }
    };
  });
}
