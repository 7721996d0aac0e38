import {
  counter,
  gauge,
  seconds,
  type OverviewMetric,
} from '../../../daemon/monitoring/http/metrics/overview-metric.js';
import type { RingView } from '../../../client/protocol/control.proto.js';

function byRing(name: string, help: string, of: (ring: RingView) => number | undefined): OverviewMetric {
  return gauge(name, help, ({ rings }) =>
    rings?.rings.flatMap((ring) => {
      const value = of(ring);
      return value === undefined ? [] : [[{ ring: ring.name }, value] as const];
    }),
  );
}

export const RINGS_METRICS: readonly OverviewMetric[] = [
  byRing('rings_connected', 'Whether a ring is on this side of the backbone', ({ state }) =>
    Number(state === 'local' || state === 'connected'),
  ),
  byRing('rings_nodes', 'Nodes of a ring that take part in wide groups', ({ nodes }) => nodes.length),
  byRing('rings_gateways', 'Gateways of a ring', ({ gateways }) => gateways.length),
  byRing('rings_round_trip_seconds', 'Round-trip time to another ring', ({ roundTripMs }) => seconds(roundTripMs)),
  gauge(
    'rings_majority',
    'Whether this side has the majority of all rings',
    ({ rings }) => rings?.majority && Number(rings.majority.hasMajority),
  ),
  gauge(
    'rings_role',
    "1 for this node's role",
    ({ rings }) => rings && ['member', 'standby', 'active'].map((role) => [{ role }, Number(rings.role === role)]),
  ),
  gauge(
    'rings_refused_peers',
    'Nodes that are kept off the backbone, or that refuse this one',
    ({ rings }) => rings?.refused.length,
  ),
  gauge(
    'rings_backlog_bytes',
    'Wide messages in transit from or to this ring',
    ({ rings }) =>
      rings && [
        [{ direction: 'outgoing' }, rings.backlog?.outgoingBytes ?? 0],
        [{ direction: 'incoming' }, rings.backlog?.incomingBytes ?? 0],
      ],
  ),
  counter('rings_messages_sent_total', 'Wide messages sent by this node', ({ rings }) => rings?.sent),
  counter('rings_messages_delivered_total', 'Wide messages delivered to this node', ({ rings }) => rings?.delivered),
  gauge('rings_backbone_rotation_seconds', 'Token rotation time of the backbone (gateways)', ({ rings }) =>
    seconds(rings?.backbone?.rotationMs),
  ),
  gauge('rings_backbone_token_timeout_seconds', 'Token timeout of the backbone (gateways)', ({ rings }) =>
    seconds(rings?.backbone?.tokenTimeoutMs),
  ),
  counter(
    'rings_backbone_retransmitted_total',
    'Frames retransmitted on the backbone (gateways)',
    ({ rings }) => rings?.backbone?.retransmitted,
  ),
];
