import type { Logger } from 'chorale/sdk/engine';
import { quorumPlugin } from '../../../core/services/quorum/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import cmanPlugin, { CmanClient } from '../../../plugins/cman/index.js';
import { makeDisk, readSettings, useQuorumDisk, type Device } from '../../../plugins/cman/qdisk/index.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { StubDaemon } from '../cman/cluster.js';
import { MemoryDevice } from '../cman/qdisk/memory-device.js';
import { FenceCluster } from './cluster.js';

const ONE_JUDGE = 'fence: only the side that the quorum disk chooses begins a power cycle';

const TOKEN_MS = 10_000;
const CONSENSUS_MS = 2000;
/** Longer than the ring needs to exclude a node. */
const HEURISTIC = { program: 'ping', interval: '1', tko: '20' };

/** The second fault. `master`: only that node has it. */
const FAULTS = [
  'none',
  'master hangs',
  'all hang',
  'master pauses',
  'master fails its heuristic',
  'master dies',
] as const;

/** The nodes that the split cuts off, of so many, with a disk of so many votes. */
const LAYOUTS = [
  { size: 2, votes: 1, side: [1] },
  { size: 3, votes: 2, side: [1] },
  { size: 4, votes: 3, side: [1, 2] },
] as const;

/** Each combination has one seed below this number. */
export const COMBINATIONS = FAULTS.length * 2 * 2 * LAYOUTS.length;

/** A split of nodes that run cman, the fence service, and the real algorithm of the quorum disk. */
class DiskSplitRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly random: Random;
  private readonly layout: (typeof LAYOUTS)[number];
  private readonly fault: (typeof FAULTS)[number];
  private readonly master: number;
  private readonly commandMs: number;
  private readonly disk = new MemoryDevice();
  /** By node: the calls that wait for its disk, or for its paused program. */
  private readonly held = new Map<number, (() => void)[]>();
  private readonly paused = new Set<number>();
  private readonly failing = new Set<number>();

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'disk split');
    this.fault = FAULTS[seed % FAULTS.length]!;
    const rest = Math.floor(seed / FAULTS.length);
    const { size, votes } = (this.layout = LAYOUTS[Math.floor(rest / 4) % LAYOUTS.length]!);
    this.master = rest % 2 === 0 ? size : 1;
    this.commandMs = rest % 4 < 2 ? 2000 : 1;
    const ids = Array.from({ length: size }, (_, at) => at + 1);
    const keys = {
      'totem.cluster_name': 'split',
      'quorum.expected_votes': size + votes,
      ...Object.fromEntries(ids.map((node, at) => [`nodelist.node.${at}.nodeid`, node])),
      ...Object.fromEntries(ids.map((node, at) => [`nodelist.node.${at}.name`, `n${node}`])),
    };
    const daemons = ids.map((node) => new StubDaemon(node, keys));
    this.world = new FenceCluster({
      nodes: size,
      seed,
      hasQuorum: false,
      parameters: { ...DEFAULT_RING_PARAMETERS, tokenMs: TOKEN_MS, consensusMs: CONSENSUS_MS },
      plugins: (node) => [daemons[node - 1]!.control, quorumPlugin(true), cmanPlugin],
      capabilities: (node) => ({ configuration: () => daemons[node - 1]!.configuration }),
    });
    this.cluster = this.world.cluster;
    this.nodeIds = ids;
  }

  protected async go(): Promise<void> {
    const { world, cluster, nodeIds, random, master, fault, layout } = this;
    await makeDisk(this.disk, { label: 'shop', host: 'n1', created: 0 });
    world.start(...nodeIds);
    await cluster.formed(...nodeIds);
    this.useDisk(master);
    await cluster.run(12_000);
    for (const node of nodeIds.filter((id) => id !== master)) {
      await cluster.run(random.below(1000));
      this.useDisk(node);
    }
    await cluster.run(12_000);
    const begun = this.followAgents();
    const sides = [[...layout.side], nodeIds.slice(layout.side.length)];
    const [mastersSide, otherSide] = sides[0]!.includes(master) ? sides : sides.reverse();
    const splitAt = cluster.now;
    this.part([...layout.side]);
    // The ring changes after 12 s. A fault in the last cycle before a fencing cannot be known in time.
    await cluster.run(random.below(9500));
    this.strike();
    if (fault === 'all hang') {
      await cluster.run(40_000);
      if (begun.size > 0) return this.violate(ONE_JUDGE, `${[...begun].join()} fenced although the disk hung`);
      for (const call of [...this.held.values()].flat()) queueMicrotask(call);
      this.held.clear();
    }
    const survivorOf = (own: readonly number[], other: readonly number[]): number | undefined =>
      own.find((node) => world.up.has(node) && other.every((one) => world.engine(node).stateOf(one) === 'fenced'));
    const isOver = (): boolean =>
      (survivorOf(mastersSide!, otherSide!) ?? survivorOf(otherSide!, mastersSide!)) !== undefined;
    const limit = cluster.now + 60_000;
    await world.until(() => isOver() || cluster.now > limit, 'the fencing of one side', 70_000);
    await cluster.run(fault === 'none' ? 5000 : 30_000);
    const fencers = sides.filter((side) => side.some((node) => begun.has(node)));
    const isQuorate = (node: number): boolean => world.up.has(node) && world.engine(node).status.quorate;
    const fail = (text: string): void =>
      this.violate(ONE_JUDGE, `${fault}, with master ${master} of ${nodeIds.length} nodes: ${text}`);
    if (fencers.length !== 1) fail(`${fencers.length} sides have begun`);
    else if (!isOver() || !fencers[0]!.some(isQuorate)) fail(`${[...begun].join()} began, and has not won`);
    else if (fault.startsWith('master') && begun.has(master)) fail('the failing master has begun');
    else if (fault === 'none' && fencers[0] !== mastersSide) fail('the side without the master has begun');
    else if (fault === 'none' && world.switches[0]!.at > splitAt + TOKEN_MS + CONSENSUS_MS + 2500)
      fail('the chosen side has waited');
  }

  private strike(): void {
    const { master, fault } = this;
    if (fault === 'master dies') this.world.powerOff(master);
    if (fault === 'master fails its heuristic') this.failing.add(master);
    if (fault === 'master pauses') this.paused.add(master);
    if (fault === 'master hangs') this.held.set(master, []);
    if (fault === 'all hang') for (const node of this.nodeIds) this.held.set(node, []);
  }

  /** Returns the nodes that have sent a command. The device completes it, whatever becomes of its sender. */
  private followAgents(): Set<number> {
    const { world, cluster } = this;
    const begun = new Set<number>();
    world.behaviour = (run) => {
      if (run.action !== 'reboot') return 'works';
      begun.add(run.executor);
      const complete = (): void => {
        world.powerOff(run.target);
        run.process.exit(0);
      };
      cluster.program(run.executor).clock.timer(complete).start(this.commandMs);
      return 'hangs';
    };
    return begun;
  }

  private useDisk(node: number): void {
    const { cluster, world, disk, held, layout } = this;
    const program = cluster.program(node);
    const runs = (): boolean => world.up.has(node) && !this.paused.has(node);
    const clock = {
      now: () => program.clock.now(),
      timer: (expired: () => void) => program.clock.timer(() => void (runs() && expired())),
    };
    const access = <T>(call: () => Promise<T>): Promise<T> =>
      held.has(node) ? new Promise((resolve) => held.get(node)!.push(() => resolve(call()))) : call();
    const device: Device = {
      sectorBytes: disk.sectorBytes,
      bytes: disk.bytes,
      read: (at, length) => access(() => disk.read(at, length)),
      write: (at, bytes) => access(() => disk.write(at, bytes)),
    };
    const log: Logger = {
      enabled: () => true,
      log: (_, text) => void world.log.push(`${cluster.now} ${node} ${text}`),
    };
    const settings = readSettings(
      { quorumd: { label: 'shop', votes: `${layout.votes}`, allow_kill: '0' }, heuristics: [HEURISTIC] },
      { tokenMs: TOKEN_MS, nodeVotes: this.nodeIds.map(() => 1) },
    );
    const bindings = {
      clock,
      log,
      device,
      cman: new CmanClient(cluster.node(node).connect('cman')),
      now: () => cluster.now,
      programs: { run: (_: string, done: (isGood: boolean) => void) => done(!this.failing.has(node)) },
      status: { write: () => undefined },
      restart: () => world.powerOff(node),
      readAgain: () => Promise.resolve(settings),
      onReload: () => undefined,
    };
    // The program fails when its machine loses power.
    useQuorumDisk(settings, bindings, new AbortController().signal).catch(() => undefined);
  }
}

export function runDiskSplit(seed: number): Promise<ServiceRunResult> {
  return new DiskSplitRun(seed).play(ONE_JUDGE);
}
