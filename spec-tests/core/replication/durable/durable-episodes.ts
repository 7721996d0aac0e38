import { DurableProperty } from './journal-history.js';
import type { DurableRun } from './durable-run.js';

/** Long enough for a new ring and its election. */
export const SETTLES_MS = 3000;
/** Spreads the steps of an election, so that a crash can fall between them. */
const SLOW_DISK_MS = 100;

/** A schedule of faults that begins on a healthy cluster. The nodes come in a random order. */
type Episode = (run: DurableRun, nodes: number[]) => Promise<void>;

export function episodesOf({ kind, nodeIds }: DurableRun): Episode[] {
  if (kind.isUnanimous) return [oneDiskWorks, staleNodeReturns];
  if (kind.votes === 'weighted') return [];
  if (kind.votes === 'changing') return [votersChange, votersChange];
  return [
    oneDiskWorks,
    sidesDeliverApart,
    pausedNodeReads,
    ...(nodeIds.length === 3 ? [pairsTakeTurns, copyIsLost, changeIsOvertaken] : []),
  ];
}

/** One node stores changes that the others lose with their power. They go on without it. */
async function oneDiskWorks(run: DurableRun, [node, ...others]: number[]): Promise<void> {
  const { cluster, history } = run;
  const client = cluster.client(node!);
  const before = history.acknowledged.size;
  for (const other of others) cluster.disk(other).trouble = 'hangs';
  for (let line = 0; line < 40; line++) {
    void run.append(client, 0);
    await cluster.run(2);
  }
  await cluster.run(100);
  if (history.acknowledged.size > before) run.violate(DurableProperty.STORED, `only node ${node} has stored a line`);
  for (const other of [node!, ...others]) run.crash(other);
  for (const other of others) cluster.disk(other).trouble = undefined;
  for (const other of others) run.start(other);
  await run.settleAndCall();
}

/** Each pair of three nodes forms a ring in turn. A crash cuts the first pair's epoch short, and its successor must outrank it. */
async function pairsTakeTurns(run: DurableRun, nodes: number[]): Promise<void> {
  const [a, b, c] = nodes as [number, number, number];
  await crashInElection(run, [b], async () => {
    run.part([a, b]);
    await run.cluster.until(() => run.cluster.node(a).members.length === 2, 'the first pair');
  });
  run.part([b, c]);
  await run.settleAndCall();
  run.part([a, c]);
  await run.settleAndCall();
}

/** One node becomes the only voter, and the others crash at some point of that change. Then both sides are on their own. */
async function votersChange(run: DurableRun, [node, ...others]: number[]): Promise<void> {
  const { cluster } = run;
  const epochOf = (): number => cluster.durability(node!).status.epoch;
  run.setVotes(new Map(run.nodeIds.map((voter) => [voter, 1])));
  await cluster.run(SETTLES_MS);
  const before = epochOf();
  await crashInElection(run, others, async () => {
    run.setVotes(new Map([[node!, 1]]));
    await cluster.until(() => cluster.durability(node!).status.state !== 'serving' || epochOf() > before, 'a round');
    void run.burst(node!);
  });
  run.part([node!]);
  await run.settleAndCall();
}

async function crashInElection(run: DurableRun, nodes: number[], begin: () => Promise<void>): Promise<void> {
  const volumes = nodes.map((node) => run.cluster.disk(node).volume);
  const latencies = volumes.map(({ latencyMs }) => latencyMs);
  for (const volume of volumes) volume.latencyMs = SLOW_DISK_MS;
  await begin();
  await run.cluster.run(run.random.uniform(0.3, 2.2) * SLOW_DISK_MS);
  for (const [at, node] of nodes.entries()) {
    // The write in progress is lost.
    run.cluster.disk(node).trouble = 'full';
    run.crash(node);
    run.cluster.disk(node).trouble = undefined;
    volumes[at]!.latencyMs = latencies[at]!;
    run.start(node);
  }
}

/** One of the two nodes that have the latest changes loses its disk, and meets the third. */
async function copyIsLost(run: DurableRun, nodes: number[]): Promise<void> {
  const [a, b, c] = nodes as [number, number, number];
  run.part([a, b]);
  await run.settleAndCall();
  run.crash(b);
  run.cluster.disk(b).clear();
  run.part([b, c]);
  run.start(b);
  await run.settleAndCall();
}

/** A node is cut off while its changes are on their way, and the others compact their logs before it returns. */
async function changeIsOvertaken(run: DurableRun, [node, other]: number[]): Promise<void> {
  const { cluster } = run;
  const client = cluster.client(node!);
  for (let line = 0; line < 10; line++) {
    run.note(node!);
    void run.append(client, 0);
    await cluster.run(0.3);
  }
  run.part([node!]);
  await cluster.run(SETTLES_MS);
  for (let line = 0; line < 4; line++) await cluster.settled(run.append(cluster.client(other!), 2000));
}

/** A node loses its disk. While a snapshot is on its way, nodes are cut off with parts of it in flight, or restart. */
export async function transferIsInterrupted(run: DurableRun, nodes: number[]): Promise<void> {
  const { cluster, random } = run;
  const [empty, other] = nodes as [number, number];
  for (let line = 0; line < 25; line++) await cluster.settled(run.append(cluster.client(other), 30_000));
  run.crash(empty);
  cluster.disk(empty).clear();
  run.start(empty);
  const status = () => cluster.durability(empty).status;
  for (let ring = 0; ring < 4; ring++) {
    await cluster.until(() => status().counts || /catching up/.test(status().text), 'the catch-up');
    await cluster.run(random.logUniform(1, 15));
    const node = random.chance(0.5) ? empty : random.pick(nodes);
    if (node !== empty && random.chance(0.3)) run.crash(node);
    else run.part([node]);
    await run.settleAndCall();
    run.start(node);
    cluster.partition();
  }
}

/** A busy ring loses frames and then splits, so that each side delivers its own messages past those that it lacks. */
async function sidesDeliverApart(run: DurableRun, nodes: number[]): Promise<void> {
  const { cluster } = run;
  cluster.lose(0.3);
  for (let line = 0; line < 15; line++) {
    for (const node of nodes) run.note(node);
    await cluster.run(0.3);
  }
  run.part(nodes.slice(0, 1));
  cluster.lose(0);
  await run.settleAndCall();
}

/** A node wakes from a pause with a token of its old ring, and with a read that began after the others had gone on. */
async function pausedNodeReads(run: DurableRun, [node, other]: number[]): Promise<void> {
  const { cluster, history } = run;
  const client = cluster.client(node!);
  cluster.pause(node!);
  await cluster.run(SETTLES_MS);
  await cluster.settled(run.append(cluster.client(other!)));
  void history.read(client);
  cluster.resume(node!);
}

/** Half of the nodes go on alone and then stop. The other half returns first. */
async function staleNodeReturns(run: DurableRun, nodes: number[]): Promise<void> {
  const stale = nodes.slice(0, nodes.length / 2);
  for (const node of stale) run.crash(node);
  await run.settleAndCall();
  for (const node of nodes) run.crash(node);
  for (const node of stale) run.start(node);
  await run.settleAndCall();
}
