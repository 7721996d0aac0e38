import type { Cipher } from '../../../base/cipher.js';
import type { RingIdentity } from './announcement.proto.js';

/** The parts of a configuration that other rings check. */
export interface RingDescription {
  readonly clusterName: string;
  readonly name: string;
  /** Sorted. */
  readonly wide: readonly string[];
  /** With each address as the nodelist writes it, which is the same text on all nodes. */
  readonly nodes: readonly { readonly nodeId: number; readonly ring0Address: string }[];
  readonly satelliteIds: readonly (readonly [number, number])[];
  readonly rings: readonly { readonly name: string; readonly votes: number }[];
}

/** The kind of a refusal, and its explanation with the remedy. */
export interface Refusal {
  readonly cause: 'key' | 'cluster name' | 'node id' | 'ring name' | 'release' | 'refused by peer';
  readonly text: string;
}

export function identityOf(cipher: Cipher, ring: RingDescription): RingIdentity {
  const digestOf = (lines: readonly string[], bytes: number): string =>
    [...cipher.hash(undefined, new TextEncoder().encode(lines.join('\n'))).subarray(0, bytes)]
      .map((byte) => byte.toString(16).padStart(2, '0'))
      .join('');
  const nodes = [...ring.nodes].sort((a, b) => a.nodeId - b.nodeId);
  return {
    clusterName: ring.clusterName,
    name: ring.name,
    wide: digestOf(ring.wide, 8),
    acceptsOtherLists: true,
    nodeIds: nodes.map(({ nodeId }) => nodeId),
    addressTags: nodes.map(({ ring0Address }) => parseInt(digestOf([ring0Address], 3), 16)),
    satelliteIds: ring.satelliteIds.flat(),
    votes: digestOf(ring.rings.map(({ name, votes }) => `${name} ${votes}`).sort(), 4),
  };
}

/** Why a node of `own` refuses a node of `other`, whichever of them was on the backbone first. */
export function mismatchOf(own: RingIdentity, other: RingIdentity): Refusal | undefined {
  if (other.clusterName === own.clusterName) return undefined;
  const names = `"${other.clusterName}" and "${own.clusterName}"`;
  return { cause: 'cluster name', text: `the cluster names differ, ${names}: set one totem.cluster_name in all rings` };
}

/** Why two rings of one cluster cannot both be on the backbone. */
export function conflictOf(a: RingIdentity, b: RingIdentity): Refusal | undefined {
  if (a.name === b.name) {
    // The nodelists of one ring differ while a node is added or removed, but they have a node in common.
    if (a.nodeIds.some((nodeId, at) => b.addressTags[b.nodeIds.indexOf(nodeId)] === a.addressTags[at]))
      return undefined;
    return { cause: 'ring name', text: `two rings are named "${a.name}": give each its own rings.name` };
  }
  const nodeId = a.nodeIds.find((id) => hasId(b, id)) ?? b.nodeIds.find((id) => hasId(a, id));
  const rings = `rings "${a.name}" and "${b.name}"`;
  if (nodeId !== undefined) {
    return {
      cause: 'node id',
      text: `duplicate node id ${nodeId} in ${rings}: node ids must be unique over all rings`,
    };
  }
  const firstIds = (ring: RingIdentity): number[] => ring.satelliteIds.filter((_, at) => at % 2 === 0);
  const satellite = firstIds(a).find((id) => hasId(b, id)) ?? firstIds(b).find((id) => hasId(a, id));
  if (satellite === undefined) return undefined;
  return {
    cause: 'node id',
    text: `duplicate node id ${satellite} in ${rings}: give each ring its own satellites.nodeids`,
  };
}

function hasId({ nodeIds, satelliteIds }: RingIdentity, id: number): boolean {
  return (
    nodeIds.includes(id) || satelliteIds.some((first, at) => at % 2 === 0 && first <= id && id <= satelliteIds[at + 1]!)
  );
}
