import type { RingView, RingsView } from '../../protocol/control.proto.js';
import type { NodeSnapshot } from '../../monitoring/http/queries.js';
import type { Metric, Sample } from '../../monitoring/http/metrics/exposition.js';

type Of<Source> = (source: Source) => number | undefined;

function each(
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  of: (rings: RingsView) => readonly Sample[],
): Metric<NodeSnapshot> {
  return { name: `chorale_rings_${name}`, type, help, samples: ({ overview: { rings } }) => (rings ? of(rings) : []) };
}

function one(type: 'counter' | 'gauge', name: string, help: string, of: Of<RingsView>): Metric<NodeSnapshot> {
  return each(type, name, help, (rings) => [of(rings) ?? []].flat());
}

function byRing(name: string, help: string, of: Of<RingView>): Metric<NodeSnapshot> {
  return each('gauge', name, help, ({ rings }) =>
    rings.flatMap((ring) => {
      const value = of(ring);
      return value === undefined ? [] : [[{ ring: ring.name }, value] as const];
    }),
  );
}

const seconds = (ms: number | undefined): number | undefined => (ms === undefined ? undefined : ms / 1000);

/** Present only with a `rings` section. */
export const RINGS_METRICS: readonly Metric<NodeSnapshot>[] = [
  byRing('connected', 'Whether a ring is on this side of the backbone', ({ state }) =>
    Number(state === 'local' || state === 'connected'),
  ),
  byRing('nodes', 'Nodes of a ring that take part in wide groups', ({ nodes }) => nodes.length),
  byRing('gateways', 'Gateways of a ring', ({ gateways }) => gateways.length),
  byRing('round_trip_seconds', 'Round-trip time to another ring', ({ roundTripMs }) => seconds(roundTripMs)),
  one(
    'gauge',
    'majority',
    'Whether this side has the majority of all rings',
    ({ majority }) => majority && Number(majority.hasMajority),
  ),
  each('gauge', 'role', "1 for this node's role", (it) =>
    ['member', 'standby', 'active'].map((role) => [{ role }, Number(it.role === role)]),
  ),
  one(
    'gauge',
    'refused_peers',
    'Nodes that are kept off the backbone, or that refuse this one',
    ({ refused }) => refused.length,
  ),
  each('gauge', 'backlog_bytes', 'Wide messages in transit from or to this ring', ({ backlog }) => [
    [{ direction: 'outgoing' }, backlog?.outgoingBytes ?? 0],
    [{ direction: 'incoming' }, backlog?.incomingBytes ?? 0],
  ]),
  one('counter', 'messages_sent_total', 'Wide messages sent by this node', ({ sent }) => sent),
  one('counter', 'messages_delivered_total', 'Wide messages delivered to this node', ({ delivered }) => delivered),
  one('gauge', 'backbone_rotation_seconds', 'Token rotation time of the backbone (gateways)', (it) =>
    seconds(it.backbone?.rotationMs),
  ),
  one('gauge', 'backbone_token_timeout_seconds', 'Token timeout of the backbone (gateways)', (it) =>
    seconds(it.backbone?.tokenTimeoutMs),
  ),
  one(
    'counter',
    'backbone_retransmitted_total',
    'Frames retransmitted on the backbone (gateways)',
    (it) => it.backbone?.retransmitted,
  ),
];
