import type { DiskErrors } from '../../../../core/sdk/testing/sim-volume.js';
import type { DurableRun } from './durable-run.js';

const OPS = ['list', 'read', 'write', 'truncate', 'rename', 'remove'] as const;

/** Errors that pass, and destroy nothing that was stored. Every configuration must survive them on all nodes at once. */
export const DISK_EPISODES = [startCannotRead, oldFilesRemain, restartAfterFailedWrite, anyRequestFails];

/** Some nodes cannot list or open their files at a start. */
async function startCannotRead(run: DurableRun, nodes: number[]): Promise<void> {
  const { random } = run;
  const some = nodes.slice(0, random.pick([1, nodes.length]));
  for (const node of some) run.crash(node);
  for (const node of some) run.start(node);
  setErrors(run, some, { chance: 1, ops: [random.pick(['list', 'read'] as const)], at: 'open' });
  await run.settleAndCall();
  setErrors(run, some, undefined);
  await run.settleAndCall();
}

/** A node with a long history once fails to list its files. Later it is the only member that has the latest changes. */
async function oldFilesRemain(run: DurableRun, nodes: number[]): Promise<void> {
  const [node, ...others] = nodes as [number, ...number[]];
  const stale = others.slice(0, others.length / 2);
  run.crash(node);
  for (let burst = 0; burst < 4; burst++) await run.settleAndCall();
  run.start(node);
  await run.settleAndCall();
  restart(run, [node], false);
  setErrors(run, [node], { chance: 1, ops: ['list'] });
  await run.cluster.run(200);
  setErrors(run, [node], undefined);
  await run.settleAndCall();
  for (const other of stale) run.crash(other);
  await run.settleAndCall();
  for (const other of nodes) run.crash(other);
  for (const other of [node, ...stale]) run.start(other);
  await run.settleAndCall();
}

/** The nodes share a storage pool that fails. Their processes restart with the page cache, and later the power is lost. */
async function restartAfterFailedWrite(run: DurableRun, nodes: number[]): Promise<void> {
  const { cluster } = run;
  setErrors(run, nodes, { chance: 1, ops: ['write'], at: 'sync' });
  void run.append(cluster.client(nodes[0]!), 1200);
  await cluster.run(200);
  setErrors(run, nodes, undefined);
  restart(run, nodes, false);
  await run.settleAndCall();
  restart(run, nodes, true);
}

async function anyRequestFails(run: DurableRun, nodes: number[]): Promise<void> {
  const { random } = run;
  for (let round = 0; round < 3; round++) {
    for (const node of nodes)
      setErrors(run, [node], { chance: random.logUniform(0.03, 0.4), ops: OPS.filter(() => random.chance(0.6)) });
    await run.settleAndCall();
    setErrors(run, nodes, undefined);
    restart(run, random.chance(0.5) ? nodes : [random.pick(nodes)], random.chance(0.5));
  }
}

function setErrors({ cluster }: DurableRun, nodes: number[], errors: DiskErrors | undefined): void {
  for (const node of nodes) cluster.disk(node).volume.errors = errors;
}

function restart(run: DurableRun, nodes: number[], losesPower: boolean): void {
  for (const node of nodes) {
    const { volume } = run.cluster.disk(node);
    volume.losesPower = losesPower;
    run.crash(node);
    volume.losesPower = undefined;
  }
  for (const node of nodes) run.start(node);
}
