import { Random } from '../../../core/sim/random.js';
import { initFile } from '../../whole/files.js';
import { StoppingCluster } from './cluster.js';
import { NONE, SERVICES, type Programs } from './programs.js';

export const StopProperty = {
  KEPT: 'planned stops: no acknowledged change is lost',
  VOID: 'planned stops: a superseded state never returns',
  SERVES: 'planned stops: the services recover',
} as const;

const STEPS = 25;

/**
 * Nodes stop, start, unload and load at random moments, while programs write and read a counter. In some runs the ring is also
 * partitioned. In others nodes lose power, which may empty the state but never turns it back.
 */
export async function runStops(seed: number): Promise<{ violations: { property: string; text: string }[] }> {
  const random = new Random(seed, 'stops');
  const size = random.pick([1, 2, 3, 3, 5]);
  const fault = random.pick(['none', 'partition', 'power']);
  using cluster = await StoppingCluster.started(initFile(size, SERVICES[0]!).replace('manage_config: yes', ''), seed);
  const { simulated } = cluster;
  const { nodeIds } = simulated;
  const violations: { property: string; text: string }[] = [];
  const phases = new Map(nodeIds.map((node) => [node, 'up']));
  const pending: Promise<unknown>[] = [];
  const loaded = new Set(nodeIds);
  let [written, acknowledged] = [0, 0];
  let writer: number | undefined;

  async function check(programs: Programs): Promise<void> {
    const least = acknowledged;
    const found = await programs.read('C');
    const text = `read ${found} after ${least} was written (${size} nodes, ${fault})`;
    if (found === NONE ? least > 0 && fault !== 'power' : Number(found) < least)
      violations.push({ property: found === NONE ? StopProperty.KEPT : StopProperty.VOID, text });
  }

  /** One writer at a time, so that the counter only rises. */
  async function work(node: number): Promise<void> {
    await cluster.begin(node, check);
    if (writer !== undefined) return;
    writer = node;
    try {
      const checkpoint = await cluster.begin(node, (programs) => programs.write('C', `${++written}`));
      for (acknowledged = written; random.chance(0.95); acknowledged = written)
        await checkpoint.sectionOverwrite('s', `${++written}`);
    } finally {
      writer = undefined;
    }
  }

  function begin(node: number, action: Promise<unknown>, next: string): void {
    phases.set(node, 'busy');
    pending.push(action.then(() => phases.set(node, next)));
  }

  function load(node: number, hasServices: boolean): void {
    if (hasServices) loaded.add(node);
    else loaded.delete(node);
    simulated.machine(node).configuration = cluster.textOf(hasServices);
    if (phases.get(node) === 'up') begin(node, simulated.daemon(node).reload({ force: true }), 'up');
  }

  const some = (phase: string): number[] => {
    const share = random.pick([0.3, 0.6, 1]);
    return nodeIds.filter((node) => phases.get(node) === phase && random.chance(share));
  };
  const actions = {
    stop: () => some('up').forEach((node) => begin(node, simulated.daemon(node).stop(), 'down')),
    start: () => some('down').forEach((node) => begin(node, simulated.start(node), 'up')),
    unload: () => some('up').forEach((node) => load(node, false)),
    load: () => [...some('up'), ...some('down')].forEach((node) => load(node, true)),
    none: () => undefined,
    partition: () => {
      const side = nodeIds.filter(() => random.chance(0.4));
      simulated.partition(...[side, nodeIds.filter((node) => !side.includes(node))].filter(({ length }) => length > 0));
    },
    power: () =>
      some('up').forEach((node) => {
        simulated.powerOff(node);
        phases.set(node, 'down');
      }),
  };

  await cluster.on(1, (programs) => programs.write('C', `${(acknowledged = ++written)}`));
  for (let step = 0; step < STEPS; step++) {
    for (const node of some('up')) if (loaded.has(node)) work(node).catch(() => undefined);
    await simulated.run(random.pick([0, 2, 20]));
    actions[random.pick(['stop', 'stop', 'start', 'start', 'start', 'unload', 'load', 'load', fault]) as 'stop']();
    await simulated.run(random.pick([1, 10, 100, 1000, 5000]));
  }
  simulated.partition();
  await simulated.settled(Promise.all(pending));
  for (const node of nodeIds) load(node, true);
  await simulated.settled(Promise.all(pending));
  await cluster.start(...nodeIds);
  for (const node of nodeIds)
    await cluster
      .on(node, check)
      .catch((error: Error) => violations.push({ property: StopProperty.SERVES, text: error.message }));
  return { violations };
}
