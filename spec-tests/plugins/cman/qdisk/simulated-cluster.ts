import { Random } from '../../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import { Keeper, type Ending } from '../../../../plugins/cman/qdisk/engine/keeper.js';
import type { Rules, Score } from '../../../../plugins/cman/qdisk/engine/contracts.js';
import type { Report } from '../../../../plugins/cman/qdisk/engine/report.js';
import { DiskState } from '../../../../plugins/cman/qdisk/layout-status.js';
import { SimulatedCman } from './simulated-cman.js';
import { DiskPath, SimulatedDisk } from './simulated-disk.js';

/** As two nodes have it that say nothing of times, with one vote. */
export const DEFAULT_RULES: Rules = {
  intervalMs: 1000,
  tko: 4,
  tkoUp: 2,
  upgradeWait: 2,
  masterWait: 3,
  minScore: 0,
  votes: 1,
  name: 'disk',
  masterWins: false,
  reboot: true,
  stopCman: false,
  ioTimeout: false,
  paranoid: false,
  allowKill: true,
  maxErrorCycles: 0,
};

const SOME_DAY = 1_800_000_000;
const START_MS = 20_000;

export interface ClusterOptions {
  readonly nodes: number;
  readonly seed?: number;
  readonly rules?: Partial<Rules>;
  /** How long cman counts the votes without hearing. */
  readonly pollMs?: number;
  /** How long the ring takes to notice that a node is gone. */
  readonly ringMs?: number;
}

/** Nodes with cman and a quorum disk, in virtual time. */
export class DiskCluster {
  readonly scheduler = new Scheduler();
  readonly random: Random;
  readonly disk: SimulatedDisk;
  readonly nodes: readonly DiskNode[];
  readonly rules: Rules;
  /** Nodes with the same number reach each other. */
  private sides: readonly number[];
  private lives = 0;

  constructor(readonly options: ClusterOptions) {
    this.random = new Random(options.seed ?? 1);
    this.rules = { ...DEFAULT_RULES, ...options.rules };
    this.disk = new SimulatedDisk(this.scheduler, this.random.split('disk'));
    this.nodes = Array.from({ length: options.nodes }, (_, index) => new DiskNode(this, index + 1));
    this.sides = this.nodes.map(() => 0);
  }

  node(id: number): DiskNode {
    return this.nodes[id - 1]!;
  }

  /** Cuts the network between groups of nodes; what is in none is alone. Disks are reached as before. */
  partition(...groups: readonly (readonly number[])[]): void {
    this.sides = this.nodes.map(({ id }) => {
      const side = groups.findIndex((group) => group.includes(id));
      return side < 0 ? -id : side;
    });
    this.ringChanges();
  }

  areConnected(a: DiskNode, b: DiskNode): boolean {
    return this.sides[a.id - 1] === this.sides[b.id - 1];
  }

  /** Each node notices a little later than it could. */
  ringChanges(): void {
    for (const node of this.nodes) {
      const notices = this.scheduler.now + (this.options.ringMs ?? 1000) + this.random.uniform(0, 100);
      this.scheduler.call(notices, () => node.seeRing());
    }
  }

  incarnation(): bigint {
    return BigInt(++this.lives);
  }

  async start(...ids: readonly number[]): Promise<void> {
    for (const node of this.nodes) if (ids.length === 0 || ids.includes(node.id)) node.start();
    await this.run(START_MS);
  }

  /** Lets time pass. `watch` is told after each thing that happened, and for how long it has been so. */
  async run(milliseconds: number, watch?: () => void): Promise<void> {
    const end = this.scheduler.now + milliseconds;
    while (this.scheduler.next <= end) {
      this.scheduler.step();
      // What was waited for goes on.
      await new Promise((resolve) => setImmediate(resolve));
      watch?.();
    }
    this.scheduler.runUntil(end);
  }

  /** Ids of the nodes that say they are master. */
  get masters(): number[] {
    return this.nodes.filter((node) => node.isMaster).map(({ id }) => id);
  }

  /** Ids of the nodes where the disk's votes count. */
  get counting(): number[] {
    return this.nodes.filter(({ diskVotes }) => diskVotes > 0).map(({ id }) => id);
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) node.stop();
    await this.run(120_000);
  }
}

/** A machine: one that is restarted is back after a while. */
export class DiskNode {
  readonly log: string[] = [];
  report: Report | undefined;
  score: Score = { score: 1, max: 1 };
  /** Where it does not go by the rules of the others. */
  ownRules: Partial<Rules> = {};
  ending: Ending | Error | undefined;
  /** Why it was restarted. */
  readonly restarts: string[] = [];
  path: DiskPath;
  cman: SimulatedCman;
  isUp = false;
  private keeper: Keeper | undefined;
  private clock: VirtualClock;
  private members: readonly number[] = [];
  private stopping = new AbortController();
  private held: (() => void)[] = [];

  constructor(
    private readonly cluster: DiskCluster,
    readonly id: number,
  ) {
    ({ clock: this.clock, path: this.path, cman: this.cman } = this.boot());
  }

  get isMaster(): boolean {
    return this.isUp && this.report?.state === DiskState.MASTER;
  }

  get diskVotes(): number {
    return this.isUp ? this.cman.diskVotes : 0;
  }

  /** Of the nodes that it sees, without the disk's. */
  get memberCount(): number {
    return this.members.length;
  }

  /** A booting machine joins the ring before its keeper starts. */
  startDaemon(): void {
    this.isUp = true;
    this.ending = undefined;
    this.report = undefined;
    this.cluster.ringChanges();
    this.seeRing();
  }

  start(): void {
    const { cluster, id, clock } = this;
    this.startDaemon();
    this.stopping = new AbortController();
    const { scheduler } = cluster;
    const isThis = (): boolean => this.clock === clock;
    const keeper = (this.keeper = new Keeper({
      node: id,
      clock,
      disk: this.path,
      cman: this.cman,
      score: () => this.score,
      rules: { ...cluster.rules, ...this.ownRules },
      unixTime: () => SOME_DAY + Math.floor(scheduler.now / 1000),
      incarnation: cluster.incarnation(),
      restart: (reason) => this.restart(reason),
      log: { enabled: () => true, log: (_severity, text) => void this.log.push(`${scheduler.now / 1000} ${text}`) },
      report: (report) => {
        if (isThis()) this.report = report;
      },
    }));
    void keeper.run(this.stopping.signal).then(
      (ending) => isThis() && (this.ending = ending),
      (error: unknown) => isThis() && (this.ending = error as Error),
    );
  }

  /** As SIGTERM does. */
  stop(): void {
    this.stopping.abort();
  }

  /** The machine is off: cman, the ring and the disk hear nothing any more. */
  crash(): void {
    this.isUp = false;
    this.clock.close();
    this.path.trouble = 'hangs';
    ({ clock: this.clock, path: this.path, cman: this.cman } = this.boot());
    this.cluster.ringChanges();
  }

  restart(reason: string): void {
    this.restarts.push(reason);
    this.crash();
    const { scheduler } = this.cluster;
    scheduler.call(scheduler.now + 30_000, () => this.isUp || this.start());
  }

  /** The program stalls, cman goes on. */
  freeze(): void {
    this.clock.pause();
  }

  thaw(): void {
    for (const action of this.held.splice(0)) action();
    this.clock.resume();
  }

  seeRing(): void {
    const { cluster } = this;
    this.members = cluster.nodes.filter((other) => other.isUp && cluster.areConnected(this, other)).map(({ id }) => id);
  }

  private boot(): Pick<DiskNode, 'path' | 'cman'> & { clock: VirtualClock } {
    const { cluster } = this;
    const clock = new VirtualClock(cluster.scheduler, 1);
    // What was asked before a restart has no answer.
    const onNode = (action: () => void): void => {
      if (clock.paused) this.held.push(action);
      else if (this.clock === clock) action();
    };
    const killed = (id: number): void => {
      const node = cluster.node(id);
      if (node.isUp && cluster.areConnected(this, node)) node.restart(`killed by node ${this.id}`);
    };
    const cmansClock = new VirtualClock(cluster.scheduler, 1);
    const cman = new SimulatedCman(cmansClock, cluster.options.pollMs ?? 10_000, {
      node: this.id,
      members: () => this.members,
      kill: killed,
      reportHung: () => {
        for (const id of this.members) if (id !== this.id) cluster.node(id).keeper?.member.giveTime(this.id);
      },
    });
    return { clock, cman, path: new DiskPath(cluster.disk, this.id, onNode) };
  }
}
