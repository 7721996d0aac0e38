import type { Fencing } from 'chorale/sdk/engine';

/** The nodes that `"nodes": "*"` stands for. */
export interface Candidates {
  readonly nodes: readonly string[];
  /** The nodes that cannot be fenced. */
  readonly unfenced: readonly string[];
}

/**
 * A node becomes a candidate when it can be fenced, or if no node can. It stays one until it is removed from the cluster, so that a
 * change of the fence devices stops no application.
 *
 * @param listed the nodelist; a name may be empty
 * @param fencing undefined if no member runs the fence service
 */
export function candidatesOf(
  before: readonly string[],
  listed: ReadonlyMap<number, string>,
  members: ReadonlyMap<number, string>,
  fencing: Pick<Fencing, 'canFence'> | undefined,
): Candidates {
  const isComplete = listed.size > 0 && ![...listed.values()].includes('');
  const known = [...(isComplete ? listed : members)];
  const unfenced = known.filter(([id]) => fencing?.canFence?.(id) !== true).map(([, name]) => name);
  const names = known.map(([, name]) => name);
  const kept = before.filter((name) => !isComplete || names.includes(name));
  const fenced = names.filter((name) => !unfenced.includes(name));
  const admitsAll = fencing === undefined || kept.length + fenced.length === 0;
  return { nodes: [...new Set([...kept, ...(admitsAll ? names : fenced)])], unfenced };
}
