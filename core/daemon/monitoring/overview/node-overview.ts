import { FEATURE_LEVEL } from '../../../base/features.js';
import type { Logger } from '../../../base/logger.js';
import type { Machine } from '../../../base/machine.js';
import type { ClusterConfig } from '../../config/model.js';
import { discoversNodes } from '../../config/nodes.js';
import type { LinkChange, LinkStatus } from '../../../totem/knet/status.js';
import type { Peer } from '../../../totem/net/transport.js';
import type { TcpFailureDetector } from '../../../totem/net/failure-detector/tcp-failure-detector.js';
import type { ChoraleNode } from '../../node/node.js';
import type {
  ChangeView,
  ClientView,
  FailoverView,
  GroupView,
  KeysView,
  NodeView,
  RejectedView,
  TotalsView,
} from '../../../client/protocol/control.proto.js';
import type { Overview } from '../../../client/protocol/overview.js';
import { packageVersion } from '../../../platform/version.js';
import { releaseOf } from '../../../services/tuning/index.js';
import { CPG } from '../../../services/tokens.js';
import { durableView } from './durable-views.js';
import { LinkHistory } from './link-history.js';
import { healthView, linkViews, type KnetPaths } from './link-views.js';
import { pluginViews } from './plugin-views.js';
import { quorumView, votesOf } from './quorum-view.js';
import { REJOINED, RingHistory, changeText, type RingChange } from './ring-history.js';

export interface OverviewDependencies {
  readonly node: ChoraleNode;
  readonly machine: Machine;
  readonly logger: Logger;
  /** The active configuration. */
  config(): ClusterConfig;
  /** The number of lost log lines, and the current error of a log target. */
  log(): { readonly lost: number; readonly failure?: string };
  /** The nodes that may take part: the configured ones, and others where no nodelist has to name them. */
  peers(): readonly Peer[];
  /** The current error of writes to the state directory. */
  storeFailure(): string | undefined;
  /** A description of the packet encryption. */
  sealing(): string;
  keys(): KeysView;
  rejected(): RejectedView;
  /** Undefined without knet. */
  links(): readonly LinkStatus[] | undefined;
  readonly knet?: KnetPaths | undefined;
  /** Never called without knet. */
  onLinkChange(listener: (change: LinkChange) => void): void;
  /** Missing on a satellite. */
  readonly failureDetector?: Pick<TcpFailureDetector, 'hasLivenessConnection' | 'isMuted'>;
  /** Adds the sections of the features. */
  extend(overview: Overview): Overview;
  /** The clock of the ring's statistics. */
  now(): number;
}

/** The transports' counters of dropped packets: first the sockets', then knet's. */
const DROPPED = [
  ...['receiveUnlisted', 'receiveNoFrame', 'receiveErrors', 'receiveNotOpened', 'receiveRepeated'],
  ...['malformed', 'rejected', 'noFrame', 'notDecompressed'],
];

/** The used part of CPG's state dump. */
interface CpgDump {
  readonly processes: readonly { readonly nodeId: number; readonly group: string }[];
  readonly connections: readonly { readonly client: number; readonly group: string | undefined }[];
}

/** Collects the data of `chorale status` and `chorale top`, without side effects on the node. */
export class NodeOverview {
  private readonly startedMs: number;
  private readonly version = packageVersion();
  readonly history: RingHistory;
  readonly linkHistory: LinkHistory;
  /** Cache of process names, by connection. */
  private readonly programs = new WeakMap<object, string>();

  constructor(private readonly dependencies: OverviewDependencies) {
    const { node, machine } = dependencies;
    this.startedMs = machine.epochMs();
    this.history = new RingHistory(node, machine, (change) => this.logChange(change));
    this.linkHistory = new LinkHistory(machine);
    dependencies.onLinkChange((change) => this.linkHistory.changed(change));
  }

  get now(): Overview {
    return this.snapshot(Infinity);
  }

  /** Looks up at most `names` process names, because lookups are slow. The others stay empty until a later call. */
  snapshot(names: number): Overview {
    const { node, machine } = this.dependencies;
    const config = this.dependencies.config();
    const log = this.dependencies.log();
    const storeFailure = this.dependencies.storeFailure();
    const { ring, waiting } = node.ringCounters;
    const cpg = this.cpg();
    const { last, count } = this.history;
    return this.dependencies.extend({
      status: node.status,
      version: this.version,
      clusterName: config.totem.clusterName,
      configFile: config.file,
      startedMs: this.startedMs,
      nowMs: machine.epochMs(),
      nodes: this.nodes(config),
      quorum: quorumView(node, config.quorum),
      links: linkViews(config, node.members, this.dependencies.sealing(), this.dependencies.links()),
      keys: this.dependencies.keys(),
      rejected: this.dependencies.rejected(),
      clients: this.clients(cpg, names),
      groups: groupsOf(cpg),
      ...(last === undefined ? {} : { lastChange: changeView(last, count, config) }),
      totals: this.totals(),
      plugins: pluginViews(node.host.services),
      durable: { services: node.host.services.flatMap(durableView) },
      ...(ring.lastTokenAt > 0 ? { tokenAgeMs: Math.max(0, this.dependencies.now() - ring.lastTokenAt) } : {}),
      tokenTimeoutMs: config.totem.tokenMs,
      continuousGather: ring.continuousGather,
      messagesWaiting: waiting,
      logLinesLost: log.lost,
      ...(log.failure === undefined ? {} : { logFailure: log.failure }),
      ...(storeFailure === undefined ? {} : { storeFailure }),
      failover: this.failover(config),
      health: healthView(node, this.dependencies.knet),
      ...(node.failover.changeTookMs !== undefined && {
        changeTookMs: node.failover.changeTookMs,
        changeSyncMs: node.changeSyncMs,
      }),
    });
  }

  private failover({ totem }: ClusterConfig): FailoverView {
    const { node, failureDetector } = this.dependencies;
    const { leaseMs = 0, obstacle, roundTripsMs } = node.leaseStatus ?? {};
    const refusal = obstacle ?? 'a member is Corosync, or has no host_timeout';
    return {
      hostTimeoutMs: totem.hostTimeoutMs,
      ...(totem.hostTimeoutMs > 0 && leaseMs === 0 && { refusal }),
      members: node.failover.watches.map((watch) => ({
        ...watch,
        process: failureDetector?.hasLivenessConnection(watch.nodeId) ?? false,
        ...(watch.host && { roundTripMs: roundTripsMs?.get(watch.nodeId) ?? 0 }),
      })),
      leaseMs,
      timeoutsMs: totem.tokenMs + totem.consensusMs,
      detectsExits: totem.detectsExits && failureDetector?.isMuted() !== true,
    };
  }

  private logChange(change: RingChange): void {
    const { nodes } = this.dependencies.config();
    if (nodes.every(({ name }) => name === undefined)) return;
    const text = changeText(change, (id) => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`);
    if (text !== '') this.dependencies.logger.log('notice', text);
  }

  /** The nodes of the nodelist in its order, then unlisted members. */
  private nodes(config: ClusterConfig): NodeView[] {
    const { node } = this.dependencies;
    const known = config.nodes.map(({ nodeId, name, address, addresses = [address] }) => ({
      nodeId,
      ...(name === undefined ? {} : { name }),
      addresses: addresses.flatMap((one) => one || []),
    }));
    const others = node.members.filter((nodeId) => !known.some((one) => one.nodeId === nodeId));
    const addressesOf = (nodeId: number): string[] =>
      this.dependencies.peers().flatMap((peer) => (peer.nodeId === nodeId ? [peer.address] : []));
    const departures = new Map(
      this.history.changes.flatMap(({ left }) => left.map(({ nodeId, why }) => [nodeId, why])),
    );
    for (const nodeId of node.members) departures.delete(nodeId);
    return [...known, ...others.map((nodeId) => ({ nodeId, addresses: addressesOf(nodeId) }))].map((one) => ({
      ...one,
      local: one.nodeId === node.nodeId,
      member: node.members.includes(one.nodeId),
      ...(departures.has(one.nodeId) && { departure: departures.get(one.nodeId)! }),
      ...votesOf(node, one.nodeId),
      ...this.versionOf(one.nodeId),
    }));
  }

  private versionOf(nodeId: number): Pick<NodeView, 'version' | 'featureLevel'> {
    const { node } = this.dependencies;
    const version = nodeId === node.nodeId ? this.version : releaseOf(node.host, nodeId);
    if (version === undefined) return {};
    const featureLevel = nodeId === node.nodeId ? FEATURE_LEVEL : node.host.featureLevelOf(nodeId);
    return { version, ...(featureLevel !== undefined && { featureLevel }) };
  }

  private cpg(): CpgDump {
    return this.dependencies.node.host.engine(CPG)?.dump() ?? { processes: [], connections: [] };
  }

  /** The clients of services, without control connections. */
  private clients({ connections }: CpgDump, names: number): ClientView[] {
    const { node, machine } = this.dependencies;
    const groups = new Map(connections.map(({ client, group }) => [client, group]));
    let lookupsLeft = names;
    const programOf = (client: { readonly pid: number }): string => {
      const known = this.programs.get(client);
      if (known !== undefined || lookupsLeft-- <= 0) return known ?? '';
      const name = machine.processName(client.pid);
      this.programs.set(client, name);
      return name;
    };
    return [...node.hub.clients]
      .filter(({ service }) => node.host.service(service.name) !== undefined)
      .map((client) => {
        const group = groups.get(client.id);
        return {
          id: client.id,
          service: client.service.name,
          pid: client.pid,
          program: programOf(client),
          ...(group === undefined ? {} : { group }),
          requests: client.handled,
          events: client.events,
          delayed: client.delayed,
          queued: client.load?.queued ?? 0,
        };
      });
  }

  private totals(): TotalsView {
    const { ring, packing, transport } = this.dependencies.node.ringCounters;
    const sum = (...names: string[]): number => names.reduce((all, name) => all + (transport[name] ?? 0), 0);
    return {
      sent: packing.sent,
      delivered: packing.delivered,
      retransmitted: ring.retransmitted,
      retransmitRequests: ring.retransmitRequests,
      sequencer: ring.sequencer,
      sequencerChanges: ring.sequencerChanges,
      sequencerRetries: ring.sequencerRetries,
      tokens: ring.tokensReceived,
      tokensLost: ring.operationalTokenLost,
      bytesSent: sum('sentBytes'),
      bytesReceived: sum('receivedBytes'),
      sendErrors: sum('sendErrors', 'sendUnreachable', 'sendForbidden', 'sendTooLong'),
      dropped: sum(...DROPPED) + ring.malformed + ring.unknownSender + ring.noFrames,
    };
  }
}

function changeView(
  { timeMs, joined, left, rejoined = [] }: RingChange,
  count: number,
  { nodes, entries, totem }: ClusterConfig,
): ChangeView {
  const isRemoved = (id: number): boolean =>
    !discoversNodes({ nodes, totem }) &&
    !nodes.some(({ nodeId }) => nodeId === id) &&
    entries.some(({ path }) => path.startsWith('nodelist.node.'));
  const departures = [
    ...left.map((one) => (isRemoved(one.nodeId) ? { ...one, removed: true } : one)),
    ...rejoined.map((nodeId) => ({ nodeId, why: REJOINED })),
  ];
  return { timeMs, joined: [...joined], left: left.map(({ nodeId }) => nodeId), count, departures };
}

function groupsOf({ processes }: CpgDump): GroupView[] {
  const groups = new Map<string, { name: string; processes: number; nodes: Set<number> }>();
  for (const { group: name, nodeId } of processes) {
    const group = groups.get(name) ?? { name, processes: 0, nodes: new Set<number>() };
    group.processes++;
    group.nodes.add(nodeId);
    groups.set(name, group);
  }
  return [...groups.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ nodes, ...group }) => ({ ...group, nodes: [...nodes].sort((a, b) => a - b) }));
}
