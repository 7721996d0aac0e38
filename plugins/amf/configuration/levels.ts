import type { Steps } from 'chorale/sdk/engine';
import { BATCH_SIZE, forEachInBatches } from '../batches.js';

interface Named {
  readonly name: string;
}

/**
 * By name: the length of the longest dependency chain below each entity. `cyclic` names an entity in a cycle; the levels are
 * incomplete then. Every dependency must name one of `all`. Chains can be thousands long, so there is no recursion.
 */
export function* levelsInSteps<T extends Named>(
  all: readonly T[],
  dependenciesOf: (one: T) => readonly string[],
): Steps<{ readonly levels: ReadonlyMap<string, number>; readonly cyclic?: string }> {
  const byName = new Map<string, T>();
  yield* forEachInBatches(all, (one) => byName.set(one.name, one));
  const levels = new Map<string, number>();
  const entered = new Set<string>();
  const path: { readonly name: string; readonly below: readonly string[]; next: number; level: number }[] = [];
  const enter = (name: string): void => {
    entered.add(name);
    path.push({ name, below: dependenciesOf(byName.get(name)!), next: 0, level: 0 });
  };
  let visits = 0;
  for (const { name } of all) {
    if (!entered.has(name)) enter(name);
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      if (++visits % BATCH_SIZE === 0) yield;
      const other = top.below[top.next];
      if (other === undefined) {
        levels.set(top.name, top.level);
        path.pop();
      } else if (levels.has(other)) {
        top.level = Math.max(top.level, levels.get(other)! + 1);
        top.next++;
      } else if (entered.has(other)) return { levels, cyclic: other };
      else enter(other);
    }
  }
  return { levels };
}
