import type { Condition } from '../../../base/conditions.js';
import { withName, type NodeNames } from '../../../base/node-list.js';
import { conditionFields } from '../../../client/protocol/condition-views.js';
import type {
  BackboneView,
  LineLimitView,
  MajorityView,
  RingView,
  RingsView,
} from '../../../client/protocol/control.proto.js';
import { RINGS } from '../protocol/conditions.js';
import type { WideStatus } from '../protocol/wide.js';
import type { Findings } from './findings.js';
import type { RingDescription } from './identity.js';
import { refusalText, type RefusedPeer } from './refused-peers.js';

/** Loss and congestion cause shorter pauses. */
const STALL_WARNING_MS = 3000;

/** The sources of a node's view of the rings. */
export interface ViewSources {
  /** Of the nodes of this ring. */
  readonly names: NodeNames;
  readonly nodeId: number;
  readonly config: Pick<RingDescription, 'name' | 'wide' | 'rings'>;
  /** This node has an address in `rings.listen`. */
  readonly hasAddress: boolean;
  /** Undefined while the wide service does not run. */
  readonly wide: WideStatus | undefined;
  readonly findings: Findings;
  readonly backbone: BackboneView | undefined;
  /** Rings that were connected recently. */
  readonly remembered: readonly string[];
  readonly problems: readonly Condition[];
}

export function ringsViewOf(sources: ViewSources): RingsView {
  const { nodeId, config, wide, findings, backbone } = sources;
  const rings = ringViews(sources);
  const majority = config.rings.length === 0 ? undefined : majorityOf(rings);
  const lines = limitingLines(findings);
  return {
    ring: config.name,
    nodeId,
    role: wide?.role ?? 'member',
    state: wide?.state ?? 'waiting',
    activeGateway: wide?.active ?? 0,
    wide: [...(wide?.wide ?? config.wide)],
    rings,
    ...(majority && { majority }),
    ...(backbone && { backbone }),
    ...(lines.length > 0 && { limit: { lines } }),
    backlog: {
      nodeBytes: wide?.sendingBytes ?? 0,
      outgoingBytes: wide?.upBacklogBytes ?? 0,
      incomingBytes: wide?.downBacklogBytes ?? 0,
    },
    refused: [...findings.refused],
    ...conditionFields(conditionsOf(sources, rings, majority)),
    sent: wide?.sent ?? 0,
    delivered: wide?.delivered ?? 0,
  };
}

function ringViews({ config, wide, findings, remembered }: ViewSources): RingView[] {
  const named = [config, ...config.rings, ...(wide?.rings ?? []), ...findings.rings].map(({ name }) => name);
  return [...new Set([...named, ...remembered])].sort().map((name) => {
    const reached = wide?.rings.find((ring) => ring.name === name);
    const heard = findings.rings.find((ring) => ring.name === name);
    const listed = config.rings.find((ring) => ring.name === name);
    const isLocal = name === config.name;
    return {
      name,
      state: isLocal ? 'local' : reached ? 'connected' : heard ? 'heard' : 'unreachable',
      nodes: [...(reached?.nodes ?? [])],
      gateways: [...((isLocal ? wide : reached)?.gateways ?? [])],
      quorate: reached?.quorate ?? false,
      processes: reached?.processes ?? 0,
      ...(listed && { votes: listed.votes }),
      ...(heard && { roundTripMs: heard.roundTripMs }),
      slow: wide?.slowRings.includes(name) ?? false,
    };
  });
}

function limitingLines({ paths }: Findings): LineLimitView[] {
  return [...new Set(paths.flatMap(({ limit }) => limit?.ring ?? []))]
    .map((to) => {
      const senders = paths.filter(({ limit }) => limit?.ring === to);
      const bitsPerSecond = senders.reduce((sum, { limit }) => sum + limit!.bitsPerSecond, 0);
      return { from: [...new Set(senders.map(({ ring }) => ring))].sort(), to, bitsPerSecond };
    })
    .sort((a, b) => a.bitsPerSecond - b.bitsPerSecond);
}

function lineWarnings(wide: WideStatus | undefined, { paths, brokenLines }: Findings): Condition[] {
  const warnings = brokenLines.map(({ rings: [one, other], pairs }) => {
    const nodes = pairs.map((pair) => pair.join('-')).join(', ');
    return RINGS.raise('rings-line-broken', { one, other, nodes });
  });
  const relayed = paths.flatMap(({ nodeId, relayed }) => relayed.map((to) => `${nodeId} to ${to}`)).sort();
  if (relayed.length > 0) {
    warnings.push(RINGS.raise('rings-path-relayed', { paths: relayed.join(', ') }));
  }
  // A ring that sends nothing learns of a stall only from its gateways, of which one may be cut off.
  const own = paths.filter(({ ring }) => ring === wide?.ring).map(({ stalledMs }) => stalledMs);
  const stalledMs = Math.max(wide?.stalledMs ?? 0, own.length === 0 ? 0 : Math.min(...own));
  if (stalledMs >= STALL_WARNING_MS) {
    warnings.push(RINGS.raise('rings-stalled', { seconds: Math.floor(stalledMs / 1000) }));
  }
  return warnings;
}

function majorityOf(rings: readonly RingView[]): MajorityView {
  const votesOf = (some: readonly RingView[]): number => some.reduce((sum, { votes = 0 }) => sum + votes, 0);
  const [total, votes] = [votesOf(rings), votesOf(rings.filter(({ quorate }) => quorate))];
  const needed = Math.floor(total / 2) + 1;
  return { hasMajority: votes >= needed, votes, needed, total };
}

function conditionsOf(
  { wide, findings, problems, hasAddress, names: nodeNames }: ViewSources,
  rings: readonly RingView[],
  majority: MajorityView | undefined,
): Condition[] {
  const warnings = [
    ...problems,
    ...grouped(findings.refused).map((peers) => RINGS.raise('rings-peer-refused', { refusal: refusalText(peers) })),
  ];
  warnings.push(...lineWarnings(wide, findings));
  const warn = (names: readonly string[], raise: (names: string) => Condition): void => {
    if (names.length > 0) warnings.push(raise(names.join(', ')));
  };
  const where = (test: (ring: RingView) => boolean): string[] => rings.filter(test).map(({ name }) => name);
  if (majority?.hasMajority === false) {
    warnings.push(RINGS.raise('rings-majority-lost', { votes: majority.votes, needed: majority.needed }));
  }
  if (!hasAddress && !rings.some(({ state }) => state === 'connected')) {
    warnings.push(RINGS.raise('rings-no-address'));
  } else if (rings.length === 1 && findings.refused.length === 0) {
    warnings.push(RINGS.raise('rings-none-found'));
  }
  warn(
    where(({ state, name }) => state === 'unreachable' && !findings.refused.some(({ ring }) => ring === name)),
    (names) => RINGS.raise('rings-unreachable', { names }),
  );
  warn(
    where(({ state }) => state === 'heard' && findings.brokenLines.length === 0),
    (names) => RINGS.raise('rings-off-backbone', { names }),
  );
  warn(
    absentGateways(wide).map((node) => withName(node, nodeNames)),
    (nodes) => RINGS.raise('rings-gateway-absent', { nodes }),
  );
  warn(
    where(({ slow }) => slow),
    (names) => RINGS.raise('rings-slow', { names }),
  );
  warn(
    where(({ state, votes }) => majority !== undefined && state === 'connected' && votes === undefined),
    (names) => RINGS.raise('rings-without-vote', { names }),
  );
  warn(findings.otherVotes, (names) => RINGS.raise('rings-sections-differ', { names }));
  return [
    ...warnings,
    ...(wide?.conditions ?? []),
    ...(wide?.excluded ?? []).map(({ nodeId, reason }) =>
      RINGS.raise('rings-node-excluded', { node: withName(nodeId, nodeNames), reason }),
    ),
  ];
}

/** A ring that reaches no other has a warning for that already. */
function absentGateways(wide: WideStatus | undefined): number[] {
  if (wide?.state !== 'connected' || wide.rings.length < 2) return [];
  const own = wide.rings.find(({ name }) => name === wide.ring);
  return own === undefined ? [] : wide.gateways.filter((nodeId) => !own.gateways.includes(nodeId));
}

function grouped(refused: readonly RefusedPeer[]): RefusedPeer[][] {
  const groups = new Map<string, RefusedPeer[]>();
  for (const peer of refused) {
    const key = `${peer.ring} ${peer.cause} ${peer.text}`;
    groups.set(key, [...(groups.get(key) ?? []), peer]);
  }
  return [...groups.values()];
}
