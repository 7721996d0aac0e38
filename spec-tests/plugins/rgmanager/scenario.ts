import { expect } from 'chai';
import type { ClusterElement } from 'chorale/sdk';
import { ManagerCluster, type Behaviour, type Call, type ManagerClusterOptions } from './cluster.js';

type Options = Omit<ManagerClusterOptions, 'rm'>;

/** Call it in a `describe`. Every cluster that it makes is closed after its test, which fails if a resource has run on two nodes. */
export function useClusters() {
  const made: ManagerCluster[] = [];
  afterEach(() => {
    const worlds = made.splice(0);
    for (const world of worlds) world.cluster.close();
    expect(worlds.flatMap(({ duplicates }) => duplicates)).to.deep.equal([]);
  });
  const create = (rm: ClusterElement[], options: Options = {}): ManagerCluster => {
    made.push(new ManagerCluster({ rm, ...options }));
    return made.at(-1)!;
  };
  const started = async (rm: ClusterElement[], options?: Options): Promise<ManagerCluster> => {
    const world = create(rm, options);
    world.start(...world.ids);
    await world.settle();
    world.calls.length = 0;
    return world;
  };
  return { create, started };
}

/** An agent behaves so for this action, on these nodes or on all. */
export const on =
  (action: Call['action'], behaviour: Behaviour, ...nodeIds: number[]) =>
  (call: Call): Behaviour =>
    call.action === action && (nodeIds.length === 0 || nodeIds.includes(call.node)) ? behaviour : 'works';

/** Kills a resource where it runs, and waits for the recovery. */
export async function crash(world: ManagerCluster, id: string): Promise<void> {
  const before = world.actions.length;
  for (const resources of world.resources.values()) resources.delete(id);
  await world.cluster.until(() => world.actions.length > before, 'a recovery');
  await world.settle();
}
