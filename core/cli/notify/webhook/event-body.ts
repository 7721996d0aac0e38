import { createHash } from 'node:crypto';
import type { ClusterEvent } from '../events.js';

/** The payload of a webhook; docs/reference/cluster/notifications.md describes it. Fields are added, never renamed or removed. */
export interface EventBody {
  readonly version: 1;
  /** The same from every node that reports the same event, and on every retry. */
  readonly id: string;
  readonly kind: Exclude<ClusterEvent['kind'], 'connection'>;
  readonly state: string;
  /** ISO 8601, UTC. */
  readonly time: string;
  readonly cluster: string;
  /** The reporting node. */
  readonly reporter: { readonly nodeId: number; readonly name: string };
  readonly ring?: string;
  readonly members?: readonly number[];
  /** The node that the event is about. */
  readonly nodeId: number;
  readonly name?: string;
  readonly address?: string;
  readonly link?: number;
  readonly service?: string;
  /** The code and severity of a warning. */
  readonly code?: string;
  readonly severity?: string;
  readonly cause?: string;
  /** The number of earlier events that were dropped because the receiver did not accept them in time. */
  readonly lost?: number;
}

/** Undefined for connections, which come and go too often. */
export function bodyOf(event: ClusterEvent, cluster: string, lost: number): EventBody | undefined {
  if (event.kind === 'connection') return undefined;
  const { kind, state, timeMs, localId, localName, ring, members, cause } = event;
  return {
    version: 1,
    id: idOf(event, cluster),
    kind,
    state,
    time: new Date(timeMs).toISOString(),
    cluster,
    reporter: { nodeId: localId, name: localName },
    ...(ring !== undefined && { ring }),
    ...(members && { members }),
    nodeId: kind === 'quorum' ? localId : event.nodeId,
    ...(kind === 'node' && { name: event.name, address: event.address }),
    ...(kind === 'service' && { service: event.service, name: event.name, ...event.condition }),
    ...(kind === 'link' && { link: event.link }),
    ...(cause !== undefined && { cause }),
    ...(lost > 0 && { lost }),
  };
}

/** All members report a join or a departure, on the same ring. Only a node itself reports its quorum and its links. */
function idOf(event: ClusterEvent, cluster: string): string {
  const shared = event.kind === 'node' && event.ring !== undefined;
  const about = event.kind === 'node' || event.kind === 'link' ? event.nodeId : 0;
  const link = event.kind === 'link' ? event.link : 0;
  const whose = shared ? event.ring : `${event.localId} ${event.timeMs} ${event.ring ?? ''}`;
  const own = event.kind === 'service' ? [event.service, event.name, event.sharedId ?? whose] : [about, link, whose];
  const text = [cluster, event.kind, event.state, ...own].join('\n');
  return createHash('sha256').update(text).digest('hex').slice(0, 32);
}
