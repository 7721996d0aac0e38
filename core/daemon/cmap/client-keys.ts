import type { ClientSession } from '../../host/clients/client-session.js';
import type { ChoraleNode } from '../node/node.js';
import { numberValue, stringValue, type NumericType } from '../../services/cmap/protocol.js';
import { ValueType, type StatisticsMap } from '../../services/cmap/index.js';

const { I32, U32, U64 } = ValueType;

const NO_COUNTS = { handled: 0, responses: 0, events: 0, delayed: 0, invalid: 0 };

/** Publishes `stats.ipcs.*`, a group of keys for each connection to a service. The function returned resets the counters. */
export function publishClients(
  statistics: StatisticsMap,
  node: ChoraleNode,
  processName: (pid: number) => string,
): () => void {
  /** `base` has the counts at the last reset. */
  const published = new Map<ClientSession, { readonly keys: string[]; base: typeof NO_COUNTS }>();
  let closed = 0;

  const connected = (session: ClientSession): void => {
    // The control service is not a cluster service.
    const id = node.host.service(session.service.name)?.id;
    if (id === undefined) return;
    const own = { keys: [] as string[], base: NO_COUNTS };
    published.set(session, own);
    const counter = (name: keyof typeof NO_COUNTS, type: NumericType = U64) =>
      numberValue(type, session[name] - own.base[name]);
    const procname = processName(session.pid);
    // Keys are added in Corosync's order, because trackers are notified of each.
    const suppliers = {
      queueing: () => numberValue(I32, Number((session.load?.queued ?? 0) > 0)),
      queued: () => numberValue(U32, session.load?.queued ?? 0),
      invalid_request: () => counter('invalid'),
      overload: () => counter('delayed'),
      sent: () => counter('events', U32),
      procname: () => stringValue(procname),
      requests: () => counter('handled'),
      responses: () => counter('responses'),
      dispatched: () => counter('events'),
      send_retries: () => numberValue(U64, session.load?.sendRetries ?? 0),
      recv_retries: () => numberValue(U64, session.load?.receiveRetries ?? 0),
      flow_control: () => numberValue(U32, Number(session.waiting)),
      flow_control_count: () => counter('delayed'),
    };
    for (const [name, supplier] of Object.entries(suppliers)) {
      own.keys.push(`stats.ipcs.service${id}.${session.pid}.0x${session.id.toString(16)}.${name}`);
      statistics.supply(own.keys.at(-1)!, supplier);
    }
  };

  const disconnected = (session: ClientSession): void => {
    for (const key of published.get(session)?.keys ?? []) statistics.withdraw(key);
    if (published.delete(session)) closed++;
  };

  statistics.supplyNumber('stats.ipcs.global.active', U64, () => published.size);
  statistics.supplyNumber('stats.ipcs.global.closed', U64, () => closed);
  node.hub.follow({ connected, disconnected });
  return () => {
    closed = 0;
    for (const [{ handled, responses, events, delayed, invalid }, own] of published)
      own.base = { handled, responses, events, delayed, invalid };
  };
}
