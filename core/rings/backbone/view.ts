import type { BackboneView, LineLimitView, MajorityView, RingView, RingsView } from '../../protocol/control.proto.js';
import type { WideStatus } from '../protocol/wide.js';
import type { Findings } from './findings.js';
import type { RingDescription } from './identity.js';
import { refusalText } from './refused-peers.js';
import type { RefusedPeer } from './refused-peers.js';

/** Loss and congestion cause shorter pauses. */
const STALL_WARNING_MS = 3000;

/** The sources of a node's view of the rings. */
export interface ViewSources {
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
  readonly problems: readonly string[];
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
    warnings: warningsOf(sources, rings, majority),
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

function lineWarnings(wide: WideStatus | undefined, { paths, brokenLines }: Findings): string[] {
  const warnings = brokenLines.map(({ rings: [one, other], pairs }) => {
    const nodes = pairs.map((pair) => pair.join('-')).join(', ');
    return `the line between ring ${one} and ring ${other} is broken (gateways ${nodes}): every gateway must reach every other, so check routes and firewalls`;
  });
  const relayed = paths.flatMap(({ nodeId, relayed }) => relayed.map((to) => `${nodeId} to ${to}`)).sort();
  if (relayed.length > 0) {
    warnings.push(
      `the backbone relays around broken paths (gateways ${relayed.join(', ')}): check routes and firewalls`,
    );
  }
  // A ring that sends nothing learns of a stall only from its gateways, of which one may be cut off.
  const own = paths.filter(({ ring }) => ring === wide?.ring).map(({ stalledMs }) => stalledMs);
  const stalledMs = Math.max(wide?.stalledMs ?? 0, own.length === 0 ? 0 : Math.min(...own));
  if (stalledMs >= STALL_WARNING_MS) {
    warnings.push(
      `wide messages have not moved for ${Math.floor(stalledMs / 1000)} s: if that lasts, check the gateways of all rings and the lines between them`,
    );
  }
  return warnings;
}

function majorityOf(rings: readonly RingView[]): MajorityView {
  const votesOf = (some: readonly RingView[]): number => some.reduce((sum, { votes = 0 }) => sum + votes, 0);
  const [total, votes] = [votesOf(rings), votesOf(rings.filter(({ quorate }) => quorate))];
  const needed = Math.floor(total / 2) + 1;
  return { hasMajority: votes >= needed, votes, needed, total };
}

function warningsOf(
  { wide, findings, problems, hasAddress }: ViewSources,
  rings: readonly RingView[],
  majority: MajorityView | undefined,
): string[] {
  const warnings = [...problems, ...grouped(findings.refused).map(refusalText)];
  warnings.push(...lineWarnings(wide, findings));
  const warn = (names: readonly string[], text: (names: string) => string): void => {
    if (names.length > 0) warnings.push(text(names.join(', ')));
  };
  const where = (test: (ring: RingView) => boolean): string[] => rings.filter(test).map(({ name }) => name);
  if (majority?.hasMajority === false) {
    warnings.push(`this side lacks the majority of all rings: ${majority.votes} of ${majority.needed} votes needed`);
  }
  if (!hasAddress && !rings.some(({ state }) => state === 'connected')) {
    warnings.push(
      'this node has no address in rings.listen, and its ring reaches no other: check rings.listen and the gateways',
    );
  } else if (rings.length === 1 && findings.refused.length === 0) {
    warnings.push('no other ring has been found: check rings.seed, or whether multicast passes between the rings');
  }
  warn(
    where(({ state, name }) => state === 'unreachable' && !findings.refused.some(({ ring }) => ring === name)),
    (names) => `ring ${names} cannot be reached: check its daemons, the line, and firewalls for rings.port`,
  );
  warn(
    where(({ state }) => state === 'heard' && findings.brokenLines.length === 0),
    (names) =>
      `ring ${names} replies but is not on the backbone: if that lasts, open the port after rings.port, and check rings.mtu`,
  );
  warn(
    absentGateways(wide).map(String),
    (nodes) =>
      `gateway ${nodes} of this ring is not on the backbone: if that lasts, check its network in rings.listen and its firewall`,
  );
  warn(
    where(({ slow }) => slow),
    (names) => `ring ${names} is slow, and holds back the senders of wide messages: see its status`,
  );
  warn(
    where(({ state, votes }) => majority !== undefined && state === 'connected' && votes === undefined),
    (names) => `ring ${names} has no vote in the majority: add a ring section for it on all nodes and reload`,
  );
  warn(
    findings.otherVotes,
    (names) => `the ring sections differ on nodes of ring ${names}, so two sides may see a majority: make them equal`,
  );
  return [
    ...warnings,
    ...(wide?.warnings ?? []),
    ...(wide?.excluded ?? []).map(({ nodeId, reason }) => `node ${nodeId} takes no part in wide groups: ${reason}`),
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
