import { bySeverity, type Condition } from '../../base/conditions.js';
import { duration } from '../../base/duration.js';
import { namesIn, withNames } from '../../base/node-list.js';
import { conditionsIn } from './condition-views.js';
import { MEMBERSHIP, NETWORK, NODE, WORKLOADS } from './node-conditions.js';
import { MAX_CONTINUOUS_GATHER } from './node-status.js';
import { quorumPluginOf, type Overview } from './overview.js';

/** A rotation longer than this share of the token timeout causes a warning. */
const SLOW_ROTATION = 0.25;
/** A membership change is reported for this long. */
const RECENT_MS = 60_000;
const MAX_LISTED_PATHS = 8;

/** A condition, and the service that reports it, unless the node itself does. */
export type NodeCondition = Condition & { readonly service?: string };

/** The node's conditions, the most severe first. Work that is down precedes its causes. */
export function conditionsOf(overview: Overview): NodeCondition[] {
  const ofPlugins = overview.plugins.flatMap((view) =>
    conditionsIn(view).map((one) => ({ ...one, service: view.service })),
  );
  return bySeverity<NodeCondition>([
    ...ofPlugins.filter(({ code }) => code in WORKLOADS.rows),
    ...stateWarnings(overview),
    ...parentWarnings(overview),
    ...quorumWarnings(overview),
    ...(overview.configHazards?.split('\n') ?? []).map((text) => MEMBERSHIP.raise('config-unsafe', { hazard: text })),
    ...packetWarnings(overview),
    ...healthWarnings(overview),
    ...memberWarnings(overview),
    ...networkWarnings(overview),
    ...leaseWarnings(overview),
    ...detectionWarnings(overview),
    ...(overview.rings ? conditionsIn(overview.rings) : []),
    ...serviceWarnings(overview),
    ...configWarnings(overview),
    ...conditionsIn({ ...overview, warnings: [] }),
    ...ofPlugins.filter(({ code }) => !(code in WORKLOADS.rows)),
    ...clientWarnings(overview),
  ]);
}

/** The texts of `conditionsOf`. */
export function warningsOf(overview: Overview): string[] {
  return conditionsOf(overview).map(({ text }) => text);
}

/** As in "1 (db1), 2 (db2)". */
function named({ nodes }: Overview, ...ids: readonly number[]): string {
  return withNames(
    ids,
    namesIn(() => nodes),
  );
}

function stateWarnings({ status, continuousGather, storeFailure }: Overview): Condition[] {
  const warnings: Condition[] = [];
  if (storeFailure !== undefined) {
    warnings.push(NODE.raise('state-directory-unwritable', { cause: storeFailure }));
  }
  if (status.state === 'waiting') warnings.push(NODE.raise('interface-down'));
  else if (status.state !== 'operational') warnings.push(NODE.raise('node-not-serving', { state: status.state }));
  if (continuousGather > MAX_CONTINUOUS_GATHER) {
    warnings.push(NODE.raise('ring-not-forming', { count: continuousGather }));
  }
  return warnings;
}

function parentWarnings({ parent }: Overview): Condition[] {
  if (parent === undefined || parent.state === 'live') return [];
  return [MEMBERSHIP.raise('satellite-without-parent')];
}

function quorumWarnings({ quorum, parent }: Overview): Condition[] {
  if (quorum.provider === 'none') return [];
  // A satellite without a parent has only the votes that it last heard of, which do not explain its loss of quorum.
  if (parent !== undefined && parent.state !== 'live' && quorum.needed > 0 && quorum.totalVotes >= quorum.needed)
    return [];
  const { qdevice } = quorum;
  const plugin = quorumPluginOf(quorum);
  if (plugin !== undefined) return quorum.quorate ? [] : [MEMBERSHIP.raise('quorum-lost-in-plugin', { plugin })];
  return [
    ...(quorum.quorate
      ? []
      : [
          MEMBERSHIP.raise(quorum.waitingForAll ? 'quorum-awaits-all-nodes' : 'quorum-lost', {
            votes: quorum.totalVotes,
            needed: quorum.needed,
          }),
        ]),
    ...(qdevice !== undefined && !qdevice.alive
      ? [MEMBERSHIP.raise('quorum-device-down', { device: qdevice.name })]
      : []),
    // With master_wins, the vote of one node is enough for its partition.
    ...(qdevice?.alive && !qdevice.castsVote && !qdevice.masterWins
      ? [MEMBERSHIP.raise('quorum-device-not-voting', { device: qdevice.name })]
      : []),
    ...(quorum.qdeviceMissing ? [MEMBERSHIP.raise('quorum-device-unregistered')] : []),
  ];
}

/** Excludes members, which may have been briefly ahead in a key rotation. */
function nodesWithAnotherKey({ rejected, nodes }: Overview): Overview['nodes'] {
  return nodes.filter(
    ({ member, addresses }) => !member && rejected?.undecryptable.some(({ address }) => addresses.includes(address)),
  );
}

function packetWarnings(overview: Overview): Condition[] {
  const { rejected, keys } = overview;
  const warnings: Condition[] = [];
  const undecryptable = nodesWithAnotherKey(overview);
  if (undecryptable.length > 0) {
    const ids = named(overview, ...undecryptable.map(({ nodeId }) => nodeId));
    warnings.push(MEMBERSHIP.raise('packets-undecryptable', { nodes: ids }));
  }
  const isListed = (address: string): boolean => overview.nodes.some(({ addresses }) => addresses.includes(address));
  const unlisted =
    rejected?.unlisted.flatMap(({ persistent, address }) => (persistent && !isListed(address) ? address : [])) ?? [];
  if (unlisted.length > 0) {
    warnings.push(MEMBERSHIP.raise('packets-unlisted', { addresses: unlisted.join(', ') }));
  }
  if (keys !== undefined && keys.stalledBy.length > 0) {
    warnings.push(MEMBERSHIP.raise('key-rotation-stalled', { nodes: named(overview, ...keys.stalledBy) }));
  }
  return warnings;
}

/** The running nodes that the admission rule keeps out; this node may be among them. */
export function waitingNodes({ health }: Overview): { nodeId: number; waitMs: number; reason: string }[] {
  return [
    ...(health?.nodes ?? []).filter(({ waitMs }) => waitMs > 0).map((node) => ({ ...node, reason: 'flapping' })),
    ...(health?.backoffs ?? []).map((node) => ({ ...node, reason: 'backoff' })),
  ];
}

function healthWarnings(overview: Overview): Condition[] {
  const { paths = [], nodes = [] } = overview.health ?? {};
  const percent = (share: number): string => `${Math.round(100 * share)} %`;
  const ofPaths = (state: string, raise: (paths: string) => Condition): Condition[] => {
    const all = paths
      .filter((path) => path.state === state)
      .sort((a, b) => a.from - b.from || a.to - b.to)
      .map(({ from, to, loss, via }) => {
        const detail =
          state === 'lossy'
            ? ` with ${percent(loss)} loss`
            : via === undefined
              ? ''
              : ` through node ${named(overview, via)}`;
        return `from node ${named(overview, from)} to node ${named(overview, to)}${detail}`;
      });
    const more = all.length > MAX_LISTED_PATHS ? ` and ${all.length - MAX_LISTED_PATHS} more` : '';
    return all.length === 0 ? [] : [raise(all.slice(0, MAX_LISTED_PATHS).join(', ') + more)];
  };
  return [
    ...waitingNodes(overview).map(({ nodeId, waitMs, reason }) =>
      reason === 'flapping'
        ? MEMBERSHIP.raise('node-flapping', { node: named(overview, nodeId), seconds: Math.ceil(waitMs / 1000) })
        : MEMBERSHIP.raise('merge-failing', { node: named(overview, nodeId), seconds: Math.ceil(waitMs / 1000) }),
    ),
    ...ofPaths('broken', (paths) => NETWORK.raise('path-broken', { paths })),
    ...ofPaths('relayed', (paths) => NETWORK.raise('path-relayed', { paths })),
    ...ofPaths('lossy', (paths) => NETWORK.raise('path-lossy', { paths })),
    ...nodes
      .filter(({ slow }) => slow)
      .map(({ nodeId, stalled }) =>
        NETWORK.raise('node-slow', { node: named(overview, nodeId), share: percent(stalled) }),
      ),
  ];
}

function memberWarnings(overview: Overview): Condition[] {
  const { nodes, status, lastChange, nowMs } = overview;
  const running = [...nodesWithAnotherKey(overview), ...waitingNodes(overview)].map(({ nodeId }) => nodeId);
  const missing = nodes
    .filter((node) => !node.member && !node.local && !running.includes(node.nodeId))
    .map(({ nodeId }) => nodeId);
  const unlisted = nodes.filter(({ member, addresses }) => member && addresses.length === 0);
  const warnings: Condition[] = [];
  if (missing.length > 0 && status.ringId !== undefined && !running.includes(status.nodeId)) {
    warnings.push(MEMBERSHIP.raise('node-absent', { nodes: named(overview, ...missing) }));
  }
  if (unlisted.length > 0) {
    const ids = named(overview, ...unlisted.map(({ nodeId }) => nodeId));
    warnings.push(MEMBERSHIP.raise('node-unlisted', { nodes: ids }));
  }
  if (lastChange !== undefined && lastChange.count > 1 && nowMs - lastChange.timeMs < RECENT_MS) {
    const { joined, left, timeMs, departures } = lastChange;
    const lost = left.filter((id) => !departures.some(({ nodeId, removed }) => nodeId === id && removed));
    const time = duration(nowMs - timeMs);
    if (lost.length > 0) warnings.push(MEMBERSHIP.raise('node-left', { nodes: named(overview, ...lost), time }));
    else if (joined.length + left.length === 0 && mayHaveTimedOut(overview)) {
      const back = named(overview, ...departures.map(({ nodeId }) => nodeId));
      warnings.push(
        back
          ? MEMBERSHIP.raise('node-rejoined', { nodes: back, time })
          : MEMBERSHIP.raise('ring-interrupted', { time }),
      );
    }
  }
  return warnings;
}

/**
 * Loading a plugin and agreeing on leases also re-form the ring. Only the node that asked knows the reason, but every
 * node can see that the interruption was too short for a token timeout or an expired lease. The synchronization
 * does not count, because that of many services can take as long.
 */
function mayHaveTimedOut({ status, changeTookMs, changeSyncMs = 0, tokenTimeoutMs, failover }: Overview): boolean {
  // A change has no duration until it is complete, and `node-not-serving` reports it meanwhile.
  if (status.state !== 'operational') return false;
  const shortestMs = Math.min(tokenTimeoutMs, failover?.leaseMs || Infinity);
  return changeTookMs === undefined || changeTookMs - changeSyncMs >= shortestMs / 2;
}

/** A link that is down while others work would otherwise go unnoticed until the last one fails. */
function linkWarnings(overview: Overview): Condition[] {
  const { links, nodes } = overview;
  // The links to a node that has left time out one after the other.
  const isReached = (nodeId: number): boolean =>
    nodes.some((node) => node.nodeId === nodeId && node.member) &&
    links.some(({ hosts }) => hosts.some((one) => one.nodeId === nodeId && one.up));
  return links.flatMap(({ link, hosts }) => {
    const lost = hosts.filter(({ nodeId, up }) => !up && isReached(nodeId)).map(({ nodeId }) => nodeId);
    if (lost.length === 0) return [];
    return [NETWORK.raise('link-down', { link, nodes: named(overview, ...lost) })];
  });
}

function networkWarnings(overview: Overview): Condition[] {
  const { status, tokenTimeoutMs } = overview;
  const warnings = linkWarnings(overview);
  if (status.trouble !== undefined)
    warnings.push(NETWORK.raise('ring-messages-missing', { diagnosis: status.trouble }));
  if (status.rates.retransmitted >= 1) {
    const rate = Math.round(status.rates.retransmitted);
    warnings.push(NETWORK.raise('frames-retransmitted', { rate }));
  }
  if (status.rotationMs > tokenTimeoutMs * SLOW_ROTATION) {
    warnings.push(NETWORK.raise('token-slow', { rotationMs: status.rotationMs.toFixed(0), tokenTimeoutMs }));
  }
  return warnings;
}

/** A round trip above a third of the timeout leaves no time to repeat a lost request. */
function leaseWarnings(overview: Overview): Condition[] {
  const { failover } = overview;
  if (failover === undefined || failover.leaseMs === 0) return [];
  const { leaseMs, members } = failover;
  const slowestMs = Math.max(0, ...members.map(({ roundTripMs = 0 }) => roundTripMs));
  if (3 * slowestMs <= leaseMs) return [];
  const { nodeId } = members.find(({ roundTripMs }) => roundTripMs === slowestMs)!;
  const neededMs = Math.ceil((4 * slowestMs) / 100) * 100;
  return [
    NETWORK.raise('lease-too-short', {
      node: named(overview, nodeId),
      roundTripMs: Math.round(slowestMs),
      leaseMs,
      neededMs,
    }),
  ];
}

/** A cluster with Corosync's file may have Corosync's firewall rules too, so only `chorale doctor` reports its TCP ports. */
function detectionWarnings(overview: Overview): Condition[] {
  const { failover, nodes, lastChange, nowMs } = overview;
  if (failover === undefined) return [];
  const hasLeases = failover.leaseMs > 0;
  const isSettled = lastChange !== undefined && nowMs - lastChange.timeMs >= RECENT_MS;
  // Every member with a version number listens, unlike Corosync.
  const shouldListen = (id: number): boolean =>
    hasLeases ||
    (failover.hostTimeoutMs > 0 &&
      nodes.some(({ nodeId, version = '' }) => nodeId === id && /^\d+\.\d+\.\d/.test(version)));
  const blocked = failover.members.flatMap(({ nodeId, process }) =>
    isSettled && !process && shouldListen(nodeId) ? nodeId : [],
  );
  return blocked.length > 0 ? [NETWORK.raise('ring-tcp-blocked', { nodes: named(overview, ...blocked) })] : [];
}

function serviceWarnings({ status, logLinesLost, logFailure }: Overview): Condition[] {
  const warnings = status.services
    .filter(({ state }) => state === 'failed')
    .map(({ service, failure, remedy = `chorale plugin restart ${service}` }) =>
      NODE.raise('service-failed', { service, failure: failure ?? 'no reason', remedy }),
    );
  for (const { service, bugs, state } of status.services) {
    if (bugs > 0 && state !== 'failed') warnings.push(NODE.raise('service-bugs', { service, bugs }));
  }
  const lines = logLinesLost === 1 ? '1 log line was' : `${logLinesLost} log lines were`;
  const cause = logFailure ?? 'a log target was too slow, or did not work for a while';
  if (logFailure !== undefined || logLinesLost > 0) warnings.push(NODE.raise('log-lines-lost', { lines, cause }));
  return warnings;
}

function configWarnings({ pendingRestart, httpFailure, rotationInterrupted, previousKeyFile }: Overview): Condition[] {
  const warnings: Condition[] = [];
  if (pendingRestart !== undefined) {
    warnings.push(NODE.raise('restart-pending', { settings: pendingRestart }));
  }
  if (rotationInterrupted) warnings.push(MEMBERSHIP.raise('key-rotation-interrupted'));
  if (previousKeyFile !== undefined) warnings.push(MEMBERSHIP.raise('key-previous-left', { file: previousKeyFile }));
  if (httpFailure !== undefined) warnings.push(NODE.raise('http-unbound', { cause: httpFailure }));
  return warnings;
}

function clientWarnings({ clients }: Overview): Condition[] {
  return clients
    .filter(({ queued }) => queued > 1000)
    .map(({ pid, program, queued }) => NODE.raise('client-slow', { queued, pid, program }));
}
