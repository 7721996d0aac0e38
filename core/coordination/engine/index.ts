import { definePlugin } from '../../host/plugin.js';
import type { Plugin, PluginContext } from '../../host/plugin.js';
import { COORDINATION_SERVICE } from '../protocol/service.js';
import { CallRights } from '../../replication/sessions/call-rights.js';
import type { PartFactory } from '../../replication/sessions/part.js';
import { SESSIONS, SessionEngine } from '../../replication/sessions/session-engine.js';
import type { WideTopics } from '../../rings/wide/topics.js';
import { KeyedMapPart } from '../idempotency/map-part.js';
import { lockList } from './locks/list.js';
import { LockPart } from './locks/lock-part.js';
import { mapList } from './map/list.js';
import { MapPart } from './map/part.js';
import { MembersPart } from './members.js';
import type { NodeLookup } from './members.js';
import { coordinationRights } from './rights.js';
import { TopicsPart } from './topics.js';
import { jobsMetric, queueList } from './queues/monitoring.js';
import { QueuePart } from './queues/queue-part.js';

class CoordinationEngine extends SessionEngine {
  readonly grantedRequests = 'all';

  constructor(context: PluginContext, parts: readonly PartFactory[]) {
    super(context, COORDINATION_SERVICE, parts);
    this[SESSIONS].parts.rights = new CallRights(this.name, this.log, coordinationRights(this.part(QueuePart).host));
  }

  /** The service for wide groups calls it when it starts, and with undefined when it stops. */
  serveWide(topics: WideTopics | undefined): void {
    this.part(TopicsPart).serveWide(topics);
  }
}

/** The plugin that serves `connect()`. */
export function coordinationPlugin(nodes: NodeLookup = () => undefined): Plugin {
  // An engine creates its parts in this order.
  let map: MapPart;
  const parts: PartFactory[] = [
    (host) => (map = new MapPart(host)),
    (host) => new LockPart(host),
    (host) => new QueuePart(host),
    (host) => new MembersPart(host, nodes),
    (host) => new TopicsPart(host),
    (host) => new KeyedMapPart(host, map),
  ];
  return definePlugin({
    name: COORDINATION_SERVICE.name,
    version: '1.0.0',
    sdk: 1,
    service: COORDINATION_SERVICE,
    ringExtensions: ['contact'],
    create: (context) => new CoordinationEngine(context, parts),
    monitoring: { lists: [lockList, queueList, mapList], metrics: [jobsMetric] },
  });
}
