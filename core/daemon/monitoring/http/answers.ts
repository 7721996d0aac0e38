import { printedConditions } from '../../../base/conditions.js';
import type { Logger } from '../../../base/logger.js';
import type { ServiceIdentifier } from '../../../host/contract/container.js';
import { CHECKPOINT_TABLE, LOCK_TABLE, type PageTable } from '../../../host/contract/roles.js';
import type { ChoraleNode } from '../../node/node.js';
import { waitingFeaturesOf } from '../../../client/protocol/node-versions.js';
import { faultsOf } from '../../../client/protocol/faults.js';
import { conditionsOf } from '../../../client/protocol/node-warnings.js';
import type { NodeOverview } from '../overview/node-overview.js';
import { searchLists } from '../overview/plugin-lists.js';
import { quorumView } from '../overview/quorum-view.js';
import type { RateHistory } from '../overview/rate-history.js';
import type { QuorumConfig } from '../../config/model.js';
import type { HttpAnswers } from './http-service.js';
import type { OverviewMetric } from './metrics/overview-metric.js';
import { durableMetrics, memoryMetrics, operate, pageStates, pluginMetrics, pluginRoutes } from './plugin-answers.js';
import type { ClusterSnapshot, Part } from './queries.js';

/** Entries per list on the page. The limit bounds the time that a snapshot blocks the ring. */
const MAX_SHOWN = 200;

/** Process names looked up per snapshot; later snapshots fill in the rest. */
const MAX_NAME_LOOKUPS = 50;

export interface AnswerSources {
  readonly node: ChoraleNode;
  readonly overview: NodeOverview;
  readonly rates: RateHistory;
  /** The metrics that the daemon's parts contribute. */
  readonly metrics: readonly OverviewMetric[];
  readonly log: Logger;
  quorumConfig(): QuorumConfig;
  isOperator(uid: number): boolean;
}

/** Answers the HTTP thread's queries from local state. None of them uses the ring. */
export function httpAnswers(sources: AnswerSources): HttpAnswers {
  const { node, overview, rates, metrics, log, quorumConfig, isOperator } = sources;
  return {
    isOperator,
    alive: () => null,
    ready: () => notReady(node, quorumConfig()),
    node: () => timed(() => nodeSnapshot(node, overview, metrics)),
    cluster: () => timed(() => ({ ...clusterSnapshot(node, overview), rates: rates.samples })),
    lists: (search) => searchLists(node.host.services, { search, skip: 0, limit: MAX_SHOWN }),
    plugins: () => pluginRoutes(node.host.services),
    operate: (command) => operate(node, command, log),
  };
}

/** The reason why the node is not ready; undefined if it is. */
function notReady(node: ChoraleNode, config: QuorumConfig): string | undefined {
  const { state } = node;
  if (state === 'synchronizing') return 'services are being synchronized after a membership change';
  if (state !== 'operational') return `the node is not on a ring: it is in state ${state}`;
  const { quorate, provider, totalVotes, needed } = quorumView(node, config);
  if (quorate) return catchUpOf(node);
  return provider === 'corosync_votequorum' ? `not quorate: ${totalVotes} of ${needed} votes needed` : 'not quorate';
}

/** A rolling update stops the next node when this one is ready. */
function catchUpOf({ host, nodeId }: ChoraleNode): string | undefined {
  const answer = host
    .checkDeparture({ nodes: [], kind: 'stop' })
    .find(({ catchingUp }) => catchingUp?.includes(nodeId));
  return answer && `service ${answer.service} is catching up`;
}

function nodeSnapshot({ host }: ChoraleNode, source: NodeOverview, metrics: readonly OverviewMetric[]) {
  const overview = source.snapshot(0);
  const ofParts = metrics.map((metric) => ({ ...metric, samples: metric.samples({ overview }) }));
  return {
    overview,
    durations: source.history.durations,
    linkFailures: source.linkHistory.failures,
    pluginMetrics: [
      ...ofParts,
      ...durableMetrics(host.services),
      ...memoryMetrics(host.services),
      ...pluginMetrics(host.services),
    ],
  };
}

function clusterSnapshot(node: ChoraleNode, overview: NodeOverview): Omit<ClusterSnapshot, 'costMs' | 'rates'> {
  const now = overview.snapshot(MAX_NAME_LOOKUPS);
  const conditions = conditionsOf(now);
  const locks = partOf(node, LOCK_TABLE);
  const checkpoints = partOf(node, CHECKPOINT_TABLE);
  const snapshot = {
    overview: { ...now, clients: now.clients.slice(0, MAX_SHOWN), groups: now.groups.slice(0, MAX_SHOWN) },
    counts: { clients: now.clients.length, groups: now.groups.length },
    history: overview.history.changes,
    linkChanges: overview.linkHistory.changes,
    ...printedConditions(conditions),
    faults: faultsOf(conditions).map(({ cause, consequences }) =>
      [cause, ...consequences].map((one) => conditions.indexOf(one)),
    ),
    waitingFeatures: waitingFeaturesOf(now),
    plainMembers: now.nodes.filter(({ version }) => version === 'Corosync').map(({ nodeId }) => nodeId),
    ...(locks !== undefined && { locks }),
    ...(checkpoints !== undefined && { checkpoints }),
    sections: [],
  };
  const states = pageStates(node.host.services, MAX_SHOWN).filter(
    ([service, state]) => state !== undefined && !Object.hasOwn(snapshot, service),
  );
  return { ...snapshot, ...Object.fromEntries(states), sections: states.map(([service]) => service) };
}

function partOf(node: ChoraleNode, table: ServiceIdentifier<PageTable>): Part | undefined {
  const state = node.host.provider(table)?.dump(MAX_SHOWN + 1);
  if (typeof state !== 'object' || state === null) return undefined;
  const entries = Object.entries(state);
  return { entries: Object.fromEntries(entries.slice(0, MAX_SHOWN)), more: entries.length > MAX_SHOWN };
}

function timed<T extends object>(make: () => T): T & { readonly costMs: number } {
  const from = performance.now();
  return { ...make(), costMs: performance.now() - from };
}
