import { duration } from '../base/duration.js';
import { MAX_CONTINUOUS_GATHER } from './node-status.js';
import { quorumPluginOf, workloadsOf } from './overview.js';
import type { Overview } from './overview.js';

/** A rotation longer than this share of the token timeout causes a warning. */
const SLOW_ROTATION = 0.25;
/** A membership change is reported for this long. */
const RECENT_MS = 60_000;
const MAX_LISTED_PATHS = 8;

/** The node's warnings, the most severe first. Each includes a remedy. */
export function warningsOf(overview: Overview): string[] {
  const outages = new Set(workloadsOf(overview).map(({ outage }) => outage));
  const ofPlugins = overview.plugins.flatMap(({ warnings }) => warnings);
  return [
    ...ofPlugins.filter((text) => outages.has(text)),
    ...stateWarnings(overview),
    ...parentWarnings(overview),
    ...quorumWarnings(overview),
    ...(overview.configHazards?.split('\n') ?? []).map((text) => `the configuration is unsafe: ${text}`),
    ...packetWarnings(overview),
    ...healthWarnings(overview),
    ...memberWarnings(overview),
    ...networkWarnings(overview),
    ...leaseWarnings(overview),
    ...(overview.rings?.warnings ?? []),
    ...serviceWarnings(overview),
    ...configWarnings(overview),
    ...ofPlugins.filter((text) => !outages.has(text)),
    ...clientWarnings(overview),
  ];
}

function stateWarnings({ status, continuousGather, storeFailure }: Overview): string[] {
  const warnings: string[] = [];
  if (storeFailure !== undefined) {
    warnings.push(
      `cannot write to the state directory: ${storeFailure}; free, mount or repair the disk of system.state_dir`,
    );
  }
  if (status.state === 'waiting') warnings.push('the network interface of this node is down: bring it up');
  else if (status.state !== 'operational')
    warnings.push(`the node is in state ${status.state}: it is not serving clients`);
  if (continuousGather > MAX_CONTINUOUS_GATHER) {
    warnings.push(
      `${continuousGather} attempts in a row to form a ring have failed: check for a firewall, or a wrong key or address`,
    );
  }
  return warnings;
}

function parentWarnings({ parent }: Overview): string[] {
  if (parent === undefined || parent.state === 'live') return [];
  return [
    'this satellite has no parent now: see its log, and check whether a ring node of satellite.parents can be reached',
  ];
}

function quorumWarnings({ quorum }: Overview): string[] {
  if (quorum.provider === 'none') return [];
  const { qdevice } = quorum;
  const plugin = quorumPluginOf(quorum);
  if (plugin !== undefined) return quorum.quorate ? [] : [`not quorate: see chorale ${plugin} status`];
  return [
    ...(quorum.quorate
      ? []
      : [
          `not quorate: ${quorum.totalVotes} of ${quorum.needed} votes needed` +
            `${quorum.waitingForAll ? '; wait_for_all waits for every node once' : '; start or reach more nodes'}`,
        ]),
    ...(qdevice !== undefined && !qdevice.alive
      ? [`the quorum device ${qdevice.name} is not alive: see corosync-qdevice on this node`]
      : []),
    ...(quorum.qdeviceMissing ? ['the quorum device is not registered: start corosync-qdevice on this node'] : []),
  ];
}

/** Excludes members, which may have been briefly ahead in a key rotation. */
function nodesWithAnotherKey({ rejected, nodes }: Overview): Overview['nodes'] {
  return nodes.filter(
    ({ member, addresses }) => !member && rejected?.undecryptable.some(({ address }) => addresses.includes(address)),
  );
}

function packetWarnings(overview: Overview): string[] {
  const { rejected, keys } = overview;
  const warnings: string[] = [];
  const undecryptable = nodesWithAnotherKey(overview);
  if (undecryptable.length > 0) {
    const ids = undecryptable.map(({ nodeId }) => nodeId).join(', ');
    warnings.push(
      `packets of node ${ids} cannot be decrypted: give all nodes the same key, crypto_cipher and crypto_hash`,
    );
  }
  const isListed = (address: string): boolean => overview.nodes.some(({ addresses }) => addresses.includes(address));
  const unlisted =
    rejected?.unlisted.flatMap(({ persistent, address }) => (persistent && !isListed(address) ? address : [])) ?? [];
  if (unlisted.length > 0) {
    warnings.push(
      `packets from ${unlisted.join(', ')} are rejected, as the nodelist has no such address: a removed node that is still quorate means split brain, so power one side off; otherwise add that node and reload, or stop the sender`,
    );
  }
  if (keys !== undefined && keys.stalledBy.length > 0) {
    warnings.push(
      `the key rotation waits for node ${keys.stalledBy.join(', ')}: copy the key there and reload, or run "chorale key rotate" with or without --cancel`,
    );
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

function healthWarnings(overview: Overview): string[] {
  const { paths = [], nodes = [] } = overview.health ?? {};
  const percent = (share: number): string => `${Math.round(100 * share)} %`;
  const ofPaths = (state: string, text: (list: string) => string): string[] => {
    const all = paths
      .filter((path) => path.state === state)
      .sort((a, b) => a.from - b.from || a.to - b.to)
      .map(({ from, to, loss, via }) => {
        const detail = state === 'lossy' ? ` (${percent(loss)})` : via === undefined ? '' : ` through node ${via}`;
        return `from node ${from} to node ${to}${detail}`;
      });
    const more = all.length > MAX_LISTED_PATHS ? ` and ${all.length - MAX_LISTED_PATHS} more` : '';
    return all.length === 0 ? [] : [text(all.slice(0, MAX_LISTED_PATHS).join(', ') + more)];
  };
  return [
    ...waitingNodes(overview).map(({ nodeId, waitMs, reason }) =>
      reason === 'flapping'
        ? `node ${nodeId} waits because it lost its lease twice within a minute, and rejoins after ${Math.ceil(waitMs / 1000)} s more without a fault; check its network and its CPU time`
        : `the merge with node ${nodeId} waits because it keeps failing, for ${Math.ceil(waitMs / 1000)} s or until a path is repaired; run chorale doctor on both sides`,
    ),
    ...ofPaths('broken', (list) => `the path is broken ${list}; check cables, routes and firewalls`),
    ...ofPaths('relayed', (list) => `packets are relayed ${list}; repair the direct path`),
    ...ofPaths('lossy', (list) => `the path is lossy ${list}; look for a bad cable or an overloaded network`),
    ...nodes
      .filter(({ slow }) => slow)
      .map(
        ({ nodeId, stalled }) =>
          `node ${nodeId} delays the token: its daemon is stalled ${percent(stalled)} of the time; check its CPU time, priority and swapping`,
      ),
  ];
}

function memberWarnings(overview: Overview): string[] {
  const { nodes, status, lastChange, nowMs } = overview;
  const running = [...nodesWithAnotherKey(overview), ...waitingNodes(overview)].map(({ nodeId }) => nodeId);
  const missing = nodes
    .filter((node) => !node.member && !node.local && !running.includes(node.nodeId))
    .map(({ nodeId, name }) => (name ? `${nodeId} (${name})` : nodeId));
  const unlisted = nodes.filter(({ member, addresses }) => member && addresses.length === 0);
  const warnings: string[] = [];
  if (missing.length > 0 && status.ringId !== undefined && !running.includes(status.nodeId)) {
    warnings.push(`not on this ring: node ${missing.join(', ')}; check whether choraled or corosync runs there`);
  }
  if (unlisted.length > 0) {
    const ids = unlisted.map(({ nodeId }) => nodeId).join(', ');
    warnings.push(
      `on the ring and not in the nodelist: node ${ids}; make the nodelist the same on all nodes and reload`,
    );
  }
  if (lastChange !== undefined && lastChange.count > 1 && nowMs - lastChange.timeMs < RECENT_MS) {
    const { joined, left, timeMs, departures } = lastChange;
    const lost = left.filter((id) => !departures.some(({ nodeId, removed }) => nodeId === id && removed));
    const ago = `${duration(nowMs - timeMs)} ago`;
    if (lost.length > 0) warnings.push(`node ${lost.join(', ')} left ${ago}`);
    else if (joined.length + left.length === 0 && mayHaveTimedOut(overview)) {
      warnings.push(
        `the ring broke ${ago} and formed again with the same members: a node was starved of CPU time, or frames were lost`,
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
function mayHaveTimedOut({ changeTookMs, changeSyncMs = 0, tokenTimeoutMs, failover }: Overview): boolean {
  const shortestMs = Math.min(tokenTimeoutMs, failover?.leaseMs || Infinity);
  return changeTookMs === undefined || changeTookMs - changeSyncMs >= shortestMs / 2;
}

/** A link that is down while others work would otherwise go unnoticed until the last one fails. */
function linkWarnings({ links, nodes }: Overview): string[] {
  // The links to a node that has left time out one after the other.
  const isReached = (nodeId: number): boolean =>
    nodes.some((node) => node.nodeId === nodeId && node.member) &&
    links.some(({ hosts }) => hosts.some((one) => one.nodeId === nodeId && one.up));
  return links.flatMap(({ link, hosts }) => {
    const lost = hosts.filter(({ nodeId, up }) => !up && isReached(nodeId)).map(({ nodeId }) => nodeId);
    if (lost.length === 0) return [];
    return [
      `link ${link} to node ${lost.join(', ')} is down, and the ring uses other links: check its cables, switch and firewalls`,
    ];
  });
}

function networkWarnings(overview: Overview): string[] {
  const { status, tokenTimeoutMs } = overview;
  const warnings = linkWarnings(overview);
  if (status.trouble !== undefined) warnings.push(status.trouble);
  if (status.rates.retransmitted >= 1) {
    const rate = Math.round(status.rates.retransmitted);
    warnings.push(
      `${rate} frames per second are retransmitted: there is packet loss; check the network, or lower totem.window_size`,
    );
  }
  if (status.rotationMs > tokenTimeoutMs * SLOW_ROTATION) {
    warnings.push(
      `the token takes ${status.rotationMs.toFixed(0)} of ${tokenTimeoutMs} ms: a node is slow, or totem.token too short`,
    );
  }
  return warnings;
}

/** A round trip above a third of the timeout leaves no time to repeat a lost request. */
function leaseWarnings({ failover }: Overview): string[] {
  if (failover === undefined || failover.leaseMs === 0) return [];
  const { leaseMs, members } = failover;
  const slowestMs = Math.max(0, ...members.map(({ roundTripMs = 0 }) => roundTripMs));
  if (3 * slowestMs <= leaseMs) return [];
  const { nodeId } = members.find(({ roundTripMs }) => roundTripMs === slowestMs)!;
  const neededMs = Math.ceil((4 * slowestMs) / 100) * 100;
  return [
    `the round trip to node ${nodeId} is ${Math.round(slowestMs)} ms, too long for leases of ${leaseMs} ms: write host_timeout: ${neededMs} in the totem section`,
  ];
}

function serviceWarnings({ status, logLinesLost, logFailure }: Overview): string[] {
  const warnings = status.services
    .filter(({ state }) => state === 'failed')
    .map(
      ({ service, failure, remedy = `chorale plugin restart ${service}` }) =>
        `service ${service} has failed (${failure ?? 'no reason'}): ${remedy}`,
    );
  for (const { service, bugs, state } of status.services) {
    if (bugs > 0 && state !== 'failed') warnings.push(`service ${service} had ${bugs} bugs: see the log`);
  }
  const lost = logLinesLost === 1 ? '1 log line was lost' : `${logLinesLost} log lines were lost`;
  if (logFailure !== undefined) warnings.push(`${lost}: ${logFailure}`);
  else if (logLinesLost > 0) warnings.push(`${lost}: a log target was too slow, or did not work for a while`);
  return warnings;
}

function configWarnings({ pendingRestart, httpFailure, rotationInterrupted, previousKeyFile }: Overview): string[] {
  const warnings: string[] = [];
  if (pendingRestart !== undefined) {
    warnings.push(
      `a restart is pending for ${pendingRestart}: restart this node, or all nodes together for a new transport, port or cluster name`,
    );
  }
  if (rotationInterrupted)
    warnings.push('a key rotation was interrupted: run "chorale key rotate" again, or with --cancel');
  if (previousKeyFile !== undefined)
    warnings.push(
      `a key rotation has left the old key in ${previousKeyFile}: delete it when all nodes use the new key`,
    );
  if (httpFailure !== undefined)
    warnings.push(`the HTTP listener is not bound: ${httpFailure}; correct system.http, or free the address`);
  return warnings;
}

function clientWarnings({ clients }: Overview): string[] {
  return clients
    .filter(({ queued }) => queued > 1000)
    .map(
      ({ pid, program, queued }) =>
        `${queued} events wait for process ${pid} (${program}), which does not read them fast enough`,
    );
}
