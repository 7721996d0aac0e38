import { nodeOfOwner, runOfOwner, type OwnerId } from './owner.js';
import type { Branch } from './state-transfer.js';

/** Whether a branch is authoritative for an owner: the owner's node is in this branch, or in none. */
export function speaksFor<S>(branch: Branch<S>, owner: OwnerId, branches: readonly Branch<S>[]): boolean {
  const node = nodeOfOwner(owner);
  return branch.nodes.includes(node) || !branches.some((other) => other.nodes.includes(node));
}

/**
 * Whether an owner may still be alive: no branch has another run of its node's engine. Otherwise that node is not authoritative for
 * objects that outlive the owner. Always true unless all members know this rule.
 */
export function mayLive<S>(owner: OwnerId, branches: readonly Branch<S>[]): boolean {
  return branches.every(({ runs }) => (runs?.get(nodeOfOwner(owner)) ?? runOfOwner(owner)) === runOfOwner(owner));
}
