import { BUDGET_BYTES, MAP_BUDGET } from '../../../base/budget-settings.js';
import { withWarnings } from '../../../base/conditions.js';
import { engineModule } from '../../../host/contract/engine-module.js';
import { definePlugin, type Plugin, type PluginContext } from '../../../host/contract/plugin.js';
import { VOTER_STORE, COORDINATION_PROVIDER } from '../../../host/contract/roles.js';
import { logRulesOf, nodesWithoutBudget } from '../../../migrations/log-rules/epoch-rules.js';
import { COORDINATION_SERVICE } from '../protocol/service.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import { latestGeneration, rulesOf } from '../../../replication/rules.js';
import { CallRights } from '../../../replication/sessions/call-rights.js';
import type { PartFactory } from '../../../replication/sessions/part.js';
import { SESSIONS, SessionEngine } from '../../../replication/sessions/session-engine.js';
import { TOPIC_SERVICE, type WideTopics } from '../../rings/wide/topics.js';
import { AgreedBudget } from '../budget/agreed-budget.js';
import type { Usage } from '../budget/budget.js';
import { BUDGET_METRICS, budgetConditions } from '../budget/monitoring.js';
import { KeyedMapPart } from '../idempotency/map-part.js';
import { lockList } from './locks/list.js';
import { LockPart } from './locks/lock-part.js';
import { mapList } from './map/list.js';
import { MapPart } from './map/part.js';
import { MembersPart, type NodeLookup } from './members.js';
import { coordinationRights } from './rights.js';
import { RULES } from './rules.js';
import { COORDINATION } from './token.js';
import { TopicsPart } from './topics.js';
import { jobsMetric, queueConditions, queueList } from './queues/monitoring.js';
import { QueuePart } from './queues/queue-part.js';

export class CoordinationEngine extends SessionEngine {
  readonly grantedRequests = 'all';
  readonly servesSatellites = true;
  readonly budget: AgreedBudget;
  readonly rules = rulesOf(RULES, () => this.generation);

  constructor(context: PluginContext, parts: readonly PartFactory[]) {
    super(context, { ...COORDINATION_SERVICE, generation: latestGeneration(RULES) }, parts);
    const isListed = (node: number): boolean => context.cluster?.rules().votes.has(node) === true;
    this.budget = new AgreedBudget(context, {
      subject: 'the map',
      setting: MAP_BUDGET,
      participants: () => this.participants,
      defaultBytes: () => BUDGET_BYTES.default,
      isKnown: () => logRulesOf(this.generation).hasBudget,
      outdated: () => nodesWithoutBudget(this[DURABLE]!.replica)?.filter(isListed),
    });
    this[SESSIONS].parts.rights = new CallRights(this.name, this.log, coordinationRights(this.part(QueuePart).host));
  }

  get used(): Usage {
    return this.part(MapPart).used;
  }

  /** The service for wide groups calls it when it starts, and with undefined when it stops. */
  serveWide(topics: WideTopics | undefined): void {
    this.part(TopicsPart).serveWide(topics);
  }

  protected override announcement(): Uint8Array {
    return this.budget.announcement;
  }
}

function createEngine(context: PluginContext, nodes: NodeLookup): CoordinationEngine {
  // An engine creates its parts in this order.
  let map: MapPart;
  const parts: PartFactory[] = [
    (host) => (map = new MapPart(host, () => engine.budget.current)),
    (host) => new LockPart(host),
    (host) => new QueuePart(host, { has: (rule) => engine.rules.has(rule) }),
    (host) => new MembersPart(host, nodes),
    (host) => new TopicsPart(host, (connection) => map.reads.answerPolls(connection)),
    (host) => new KeyedMapPart(host, map),
  ];
  const engine: CoordinationEngine = new CoordinationEngine(context, parts);
  return engine;
}

/** The plugin that serves `connect()`. */
export function coordinationPlugin(nodes: NodeLookup = () => undefined): Plugin {
  return definePlugin({
    name: COORDINATION_SERVICE.name,
    version: '1.0.0',
    sdk: 1,
    service: COORDINATION_SERVICE,
    ringExtensions: ['contact'],
    module: engineModule({
      provides: [COORDINATION, COORDINATION_PROVIDER, VOTER_STORE, TOPIC_SERVICE],
      create: (context) => createEngine(context, nodes),
    }),
    monitoring: {
      status: (engine: CoordinationEngine) => withWarnings([...budgetConditions(engine), ...queueConditions(engine)]),
      lists: [lockList, queueList, mapList],
      metrics: [jobsMetric, ...BUDGET_METRICS],
    },
  });
}
