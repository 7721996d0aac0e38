import { sum } from '../../../../base/sum.js';
import type { NodeState } from '../../../../client/protocol/node-status.js';
import { conditionsOf, waitingNodes } from '../../../../client/protocol/node-warnings.js';
import { workloadsOf, type Overview } from '../../../../client/protocol/overview.js';
import type { NodeSnapshot } from '../queries.js';
import type { Metric } from './exposition.js';
import { counter, gauge, seconds } from './overview-metric.js';

const STATES: readonly NodeState[] = [
  'waiting',
  'gather',
  'commit',
  'recovery',
  'synchronizing',
  'operational',
  'left',
];

const RING: readonly Metric<NodeSnapshot>[] = [
  gauge('build_info', 'Version, cluster name and node id as labels; always 1', (it) => [
    [{ version: it.version, cluster: it.clusterName, node_id: it.status.nodeId }, 1],
  ]),
  gauge('start_time_seconds', 'Start time of the daemon as a Unix timestamp', (it) => it.startedMs / 1000),
  gauge('node_state', '1 for the current state; only operational serves clients', ({ status }) =>
    STATES.map((state) => [{ state }, Number(status.state === state)]),
  ),
  gauge('node_member', 'Whether a node is a member of the local ring', ({ nodes }) =>
    nodes.map(({ nodeId, name, member }) => [{ node_id: nodeId, node: name ?? '' }, Number(member)]),
  ),
  gauge('ring_members', 'Nodes on the ring', ({ status }) => status.members.length),
  counter('ring_changes_total', 'Membership changes on this node', ({ lastChange }) => lastChange?.count ?? 0),
  {
    name: 'chorale_ring_change_duration_seconds',
    type: 'histogram',
    help: 'Duration of membership changes, from the last token of the previous ring until services resume',
    samples: ({ durations: { classes, count, seconds } }) => [
      ...classes.map((one) => [{ part: '_bucket', le: one.seconds }, one.count] as const),
      [{ part: '_bucket', le: '+Inf' }, count],
      [{ part: '_sum' }, seconds],
      [{ part: '_count' }, count],
    ],
  },
  gauge('ring_rotation_seconds', 'Smoothed token rotation time', (it) => it.status.rotationMs / 1000),
  gauge('ring_token_age_seconds', 'Time since the token was last received', ({ tokenAgeMs }) => seconds(tokenAgeMs)),
  gauge('ring_token_timeout_seconds', 'Token timeout', (it) => it.tokenTimeoutMs / 1000),
  counter('ring_tokens_total', 'Tokens received', ({ totals }) => totals.tokens),
  counter('ring_tokens_lost_total', 'Token timeouts', ({ totals }) => totals.tokensLost),
  gauge('ring_window_frames', 'Maximum frames per token rotation', ({ status }) => status.tuning?.windowSize),
];

const TRAFFIC: readonly Metric<NodeSnapshot>[] = [
  counter('messages_sent_total', 'Messages multicast by this node', ({ totals }) => totals.sent),
  counter('messages_delivered_total', 'Messages delivered to this node', ({ totals }) => totals.delivered),
  gauge('frames_waiting', 'Frames queued for the token', (it) => it.messagesWaiting),
  counter('frames_retransmitted_total', 'Frames retransmitted', ({ totals }) => totals.retransmitted),
  counter(
    'frames_missed_total',
    'Frames whose retransmission this node requested',
    ({ totals }) => totals.retransmitRequests,
  ),
  gauge(
    'sequencer',
    'The id of the node that numbers frames; 0 while the token does',
    ({ totals }) => totals.sequencer ?? 0,
  ),
  counter(
    'sequencer_changes_total',
    'Changes of the sequencer, including those from and to the token',
    ({ totals }) => totals.sequencerChanges ?? 0,
  ),
  counter(
    'sequencer_retries_total',
    'Requests to the sequencer that this node repeated',
    ({ totals }) => totals.sequencerRetries ?? 0,
  ),
  counter('frames_dropped_total', 'Received datagrams that were dropped', ({ totals }) => totals.dropped),
  counter(
    'packets_rejected_total',
    'Packets that no key decrypts (undecryptable), or from an address outside the nodelist (unlisted)',
    ({ rejected }) => [
      [{ reason: 'undecryptable' }, rejected?.undecryptablePackets ?? 0],
      [{ reason: 'unlisted' }, rejected?.unlistedPackets ?? 0],
    ],
  ),
  gauge('key_rotation_in_progress', 'Whether the node accepts more than one key', ({ keys }) =>
    Number((keys?.accepted.length ?? 1) > 1),
  ),
  counter('send_errors_total', 'Datagrams that could not be sent', ({ totals }) => totals.sendErrors),
  counter('sent_bytes_total', 'Bytes sent to other nodes', ({ totals }) => totals.bytesSent),
  counter('received_bytes_total', 'Bytes received from other nodes', ({ totals }) => totals.bytesReceived),
  gauge('link_nodes_reached', 'Other nodes reachable over a link', ({ links }) =>
    links.map(({ link, address, reached }) => [{ link, address }, reached]),
  ),
  gauge('link_up', 'Whether a node is reachable over a link (knet)', ({ links }) =>
    links.flatMap(({ link, hosts }) => hosts.map(({ nodeId, up }) => [{ link, node_id: nodeId }, Number(up)] as const)),
  ),
  {
    name: 'chorale_link_failures_total',
    type: 'counter',
    help: 'Times that a link to a node went down (knet)',
    samples: ({ linkFailures }) => linkFailures.map(({ link, nodeId, count }) => [{ link, node_id: nodeId }, count]),
  },
  gauge('link_latency_seconds', 'Round-trip time to a node over a link (knet)', ({ links }) =>
    links.flatMap(({ link, hosts }) =>
      hosts
        .filter(({ up }) => up)
        .map(({ nodeId, latencyUs }) => [{ link, node_id: nodeId }, latencyUs / 1_000_000] as const),
    ),
  ),
];

const HEALTH: readonly Metric<NodeSnapshot>[] = [
  gauge('path_fault', '1 for each direction between two nodes whose state is broken, lossy or relayed', ({ health }) =>
    health?.paths.map(({ from, to, state, via }) => [{ from, to, state, via: via ?? '' }, 1]),
  ),
  gauge('path_loss_ratio', 'Share of the packets that such a path loses', ({ health }) =>
    health?.paths.map(({ from, to, loss }) => [{ from, to }, loss]),
  ),
  gauge('relay_in_force', 'Whether totem.relay is on and in force', ({ health }) =>
    Number(health?.relay === 'in force'),
  ),
  gauge('node_slow', 'Whether a node delays the token, because its daemon stalls', ({ nodes, health }) =>
    nodes.map(({ nodeId }) => [
      { node_id: nodeId },
      Number(health?.nodes.find((one) => one.nodeId === nodeId)?.slow ?? 0),
    ]),
  ),
  gauge('node_round_trip_seconds', 'Round-trip time to a node, while a fault is suspected', ({ health }) =>
    health?.nodes.map(({ nodeId, roundTripMs }) => [{ node_id: nodeId }, roundTripMs / 1000]),
  ),
  gauge('node_wait_seconds', 'Remaining wait of a node outside the ring; the reason is flapping or backoff', (it) =>
    waitingNodes(it).map(({ nodeId, reason, waitMs }) => [{ node_id: nodeId, reason }, waitMs / 1000]),
  ),
];

const SERVICES: readonly Metric<NodeSnapshot>[] = [
  gauge('quorate', 'Whether this node is quorate', ({ quorum }) => Number(quorum.quorate)),
  gauge('quorum_votes', 'Total votes present', ({ quorum }) => votes(quorum, quorum.totalVotes)),
  gauge('quorum_votes_needed', 'Votes needed for quorum', ({ quorum }) => votes(quorum, quorum.needed)),
  gauge('quorum_votes_expected', 'Expected votes', ({ quorum }) => votes(quorum, quorum.expectedVotes)),
  gauge('quorum_device_up', 'Whether the quorum device is alive', ({ quorum: { qdevice } }) =>
    qdevice === undefined ? undefined : Number(qdevice.alive),
  ),
  gauge('service_up', 'Whether a service is running', ({ status }) =>
    status.services.map(({ service, state }) => [{ service }, Number(state === 'running')]),
  ),
  gauge('service_clients', 'Client connections to a service', ({ status }) =>
    status.services.map(({ service, clients }) => [{ service }, clients]),
  ),
  counter('service_bugs_total', 'Unexpected exceptions in a service', ({ status }) =>
    status.services.map(({ service, bugs }) => [{ service }, bugs]),
  ),
  counter('service_messages_received_total', 'Ring messages delivered to a service', ({ status }) =>
    status.services.map(({ service, rx }) => [{ service }, sum(rx)]),
  ),
  counter('service_messages_sent_total', 'Ring messages sent by a service', ({ status }) =>
    status.services.map(({ service, tx }) => [{ service }, sum(tx)]),
  ),
  gauge('client_events_waiting', 'Events queued for clients', ({ clients }) =>
    sum(clients.map(({ queued }) => queued)),
  ),
  gauge('cpg_groups', 'CPG groups in the cluster', ({ groups }) => groups.length),
  gauge('cpg_processes', 'Members of all CPG groups', ({ groups }) => sum(groups.map(({ processes }) => processes))),
  counter('log_lines_lost_total', 'Log lines that could not be written', ({ logLinesLost }) => logLinesLost),
  gauge('state_directory_up', 'Whether the state directory is writable', ({ storeFailure }) =>
    Number(storeFailure === undefined),
  ),
];

const WORKLOADS: readonly Metric<NodeSnapshot>[] = [
  gauge('workload_down', 'Whether an application or service is wanted, but not known to run', (it) =>
    workloadsOf(it).map(({ service, name, outage }) => [{ service, name }, Number(outage !== '')]),
  ),
  gauge('workload_error_info', 'The last error of a workload that is down, as a label; always 1', (it) =>
    workloadsOf(it)
      .filter(({ lastError }) => lastError !== '')
      .map(({ service, name, lastError }) => [{ service, name, error: lastError }, 1]),
  ),
];

const WARNING = gauge('warning', '1 for each code and severity among the present warnings', (it) => {
  // Prometheus refuses a series that appears twice.
  const labels = new Map(conditionsOf(it).map(({ code, severity }) => [`${code} ${severity}`, { code, severity }]));
  return [...labels.values()].map((one) => [one, 1]);
});

function votes({ provider }: Overview['quorum'], count: number): number | undefined {
  return provider === 'none' ? undefined : count;
}

export const NODE_METRICS: readonly Metric<NodeSnapshot>[] = [
  WARNING,
  ...WORKLOADS,
  ...RING,
  ...TRAFFIC,
  ...HEALTH,
  ...SERVICES,
];
