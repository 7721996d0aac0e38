import { TOO_OLD, UPGRADE_REMEDY, isOldNeighbour } from '../../../migrations/nodes/recognition.js';
import type { RingIdentity } from './announcement.proto.js';
import type { Heard } from './datagram.js';
import { conflictOf, mismatchOf, type Refusal } from './identity.js';

export const MAX_RINGS = 32;

/** A node that has proved that it has the key and runs now, or this node. */
export interface Applicant {
  readonly ring: RingIdentity;
  /** Equal for equal identities. */
  readonly ringKey: string;
  readonly nodeId: number;
  /** On the local clock. */
  readonly startedAt: number;
  readonly isEstablished: boolean;
}

/**
 * Decides which nodes may be on the backbone, and returns the others with the reason. `own` is among them if it has to stay away.
 *
 * Of two rings or nodes that conflict, third parties must refuse the same one: a backbone whose members disagree about each other would
 * form again and again. A ring that is already connected to others wins, then the lower name; of two nodes, the one that started first.
 */
export function refusalsOf(own: Applicant, others: readonly Applicant[]): Map<Applicant, Refusal> {
  const refusals = new Map<Applicant, Refusal>();
  const rings = new Map<string, Applicant[]>();
  for (const one of [own, ...others]) {
    const mismatch = mismatchOf(own.ring, one.ring);
    if (mismatch !== undefined) refusals.set(one, mismatch);
    else if (rings.has(one.ringKey)) rings.get(one.ringKey)!.push(one);
    else rings.set(one.ringKey, [one]);
  }
  const admitted: RingIdentity[] = [];
  for (const nodes of [...rings.values()].sort(byRank)) {
    const { ring } = nodes[0]!;
    const refusal = admitted.map((other) => conflictOf(other, ring)).find(Boolean) ?? limitOf(admitted, ring);
    if (refusal === undefined) admitted.push(ring);
    // Also the winner of a conflict with this ring is named.
    const shown = refusal ?? conflictOf(own.ring, ring);
    if (shown !== undefined) for (const node of nodes) refusals.set(node, shown);
  }
  const byId = new Map<number, Applicant>();
  for (const one of [own, ...others].filter((one) => !refusals.has(one)).sort((a, b) => a.startedAt - b.startedAt)) {
    const first = byId.get(one.nodeId);
    if (first === undefined) byId.set(one.nodeId, one);
    else {
      const text = `duplicate node id ${one.nodeId}: two nodes use it; give each ring its own rings.name and node ids`;
      for (const node of one === own ? [one, first] : [one]) refusals.set(node, { cause: 'node id', text });
    }
  }
  return refusals;
}

/**
 * The nodes that are refused for a release. Gateways of 0.7.0 share a backbone with a gateway that is too old, so its nodes are refused
 * too for as long as that runs. The result is two backbones that each agree about their members.
 */
export function releaseRefusalsOf<Node extends { readonly last: Heard }>(others: readonly Node[]): Map<Node, Refusal> {
  const oldGateway = others.find(({ last }) => last.isGateway && isOldNeighbour(last));
  const refusals = new Map<Node, Refusal>();
  for (const one of others) {
    const culprit = isOldNeighbour(one.last) ? one : one.last.checksReleases ? undefined : oldGateway;
    if (culprit === undefined) continue;
    refusals.set(one, { cause: 'release', text: `node ${culprit.last.nodeId} ${TOO_OLD}: ${UPGRADE_REMEDY}` });
  }
  return refusals;
}

function byRank(a: readonly Applicant[], b: readonly Applicant[]): number {
  const rankOf = (nodes: readonly Applicant[]): string =>
    `${nodes.some(({ isEstablished }) => isEstablished) ? 0 : 1} ${nodes[0]!.ring.name} ${nodes[0]!.ringKey}`;
  return rankOf(a) < rankOf(b) ? -1 : 1;
}

function limitOf(admitted: readonly RingIdentity[], ring: RingIdentity): Refusal | undefined {
  if (new Set([...admitted, ring].map(({ name }) => name)).size <= MAX_RINGS) return undefined;
  return { cause: 'ring name', text: `a cluster has at most ${MAX_RINGS} rings, and "${ring.name}" is one more` };
}
