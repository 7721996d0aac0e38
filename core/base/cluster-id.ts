/**
 * The 16-bit id that Corosync derives from a cluster's name, for its multicast address and to recognize its nodes.
 * `isHashed` selects the alternative of cluster.conf (hash_cluster_id), for names whose ids would collide.
 */
export function clusterIdOf(name: string | Uint8Array, isHashed = false): number {
  const bytes = typeof name === 'string' ? new TextEncoder().encode(name) : name;
  // C's char is signed.
  if (!isHashed) return bytes.reduce((id, byte) => (id * 2 + (byte < 128 ? byte : byte - 256)) & 0xffff, 0);
  // FNV-1a of 32 bits, folded.
  const hash = bytes.reduce((value, byte) => Math.imul(value ^ byte, 0x0100_0193), 0x811c_9dc5);
  return ((hash >>> 16) ^ hash) & 0xffff;
}
