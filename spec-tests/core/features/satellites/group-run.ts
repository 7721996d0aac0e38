import { formatRingId } from '../../../../core/base/ring.js';
import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import { SatellitesClient } from '../../../../core/features/satellites/client/client.js';
import { checkCalmGroup, checkGroup } from './group-checks.js';
import { TIMES } from './cluster.js';
import { GroupProgram } from './group-program.js';
import { RingWitness } from './ring-witness.js';
import type { ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { SatelliteRun } from './satellite-run.js';

const FIRST = 1001;
/** The maximum number of messages in a run. */
const MESSAGES = 1500;

/** `strict`: one order for all programs. `relaxed`: the run had no partitions, but its ring broke up by itself. */
type OrderCheck = 'strict' | 'relaxed' | 'partitioned';

export interface GroupRunResult extends ServiceRunResult {
  readonly orderCheck: OrderCheck;
}

/**
 * Clients on satellites and ring nodes join, send and leave while ring nodes crash and partition and links break. Each must see the
 * ring's total order, whatever happens to its parent.
 */
export async function runGroups(seed: number): Promise<GroupRunResult> {
  const run = new GroupRun(seed);
  const { violations } = await run.play('groups come to rest');
  return { violations, orderCheck: run.orderCheck };
}

function isSatellite(nodeId: number): boolean {
  return nodeId >= FIRST;
}

class GroupRun extends SatelliteRun {
  private readonly programs: GroupProgram[] = [];
  private readonly groups: readonly string[];
  private readonly witness = new RingWitness(isSatellite, (property, text) => this.violate(property, text));
  /** A majority of the ring always stays together, and no satellite is cut off from it for long. */
  private readonly isCalm: boolean;
  /** Ring nodes that know the groups' history. In a calm run they are always a majority. */
  private readonly knowing = new Set<number>();
  /** For each majority ring, the number of nodes that moved to it together. */
  private readonly cores = new Map<string, number>();
  private lastPid = 100;
  private said = 0;

  constructor(seed: number) {
    // A satellite that loses one link has time to find another parent.
    super(seed, { ...TIMES, beatMs: 300 });
    this.isCalm = this.random.chance(0.5);
    this.groups = ['news', 'locks', 'chat'].slice(0, this.random.between(1, 3));
  }

  protected override async go(): Promise<void> {
    await super.go();
    this.check();
  }

  protected override begin(id: number): void {
    this.end(id);
    super.begin(id);
    const { satellite } = this.around.satellites.get(id)!;
    const unit = satellite.unit.bind(satellite);
    satellite.unit = (link, received) => {
      if (received.isOrdered) this.witness.told(id, received.place);
      unit(link, received);
    };
  }

  protected override watch(nodeId: number): void {
    super.watch(nodeId);
    const node = this.cluster.node(nodeId);
    this.witness.watch(node);
    let survivors = 0;
    node['packing'].onConfiguration(({ kind, ringId, members }) => {
      if (kind === 'transitional') survivors = members.length;
      else if (this.programs.length > 0 && 2 * members.length > this.nodeIds.length) {
        const ring = formatRingId(ringId);
        this.cores.set(ring, Math.max(survivors, this.cores.get(ring) ?? 0));
      }
    });
    node.onSynchronized(() => {
      if (2 * node.members.length > this.nodeIds.length) this.knowing.add(nodeId);
    });
  }

  protected override kill(nodeId: number): void {
    this.end(nodeId);
    this.knowing.delete(nodeId);
    super.kill(nodeId);
  }

  protected override separate(side: readonly number[]): void {
    if (!this.isCalm) super.separate(side);
  }

  protected override async pass(milliseconds: number): Promise<void> {
    const { cluster, random } = this;
    const end = cluster.now + milliseconds;
    // A node that lost a frame delivers it later than the others.
    if (random.chance(0.3)) cluster.lose(random.logUniform(0.003, 0.03));
    while (cluster.now < end) {
      this.enterWhereNobodyIs();
      this.talk();
      await cluster.run(Math.min(end - cluster.now, random.logUniform(1, 1500)));
    }
    cluster.lose(0);
  }

  protected override async disturb(): Promise<void> {
    const { random, cluster } = this;
    const some = this.programs.filter(({ isOver, isIn }) => !isOver && isIn);
    if (some.length > 0 && random.chance(0.3)) {
      const program = random.pick(some);
      if (random.chance(0.5)) program.leave();
      else program.die();
    }
    if (random.chance(0.3)) this.enter(random.pick(this.ids), random.pick(this.groups));
    this.talk();
    await cluster.run(random.logUniform(0.1, 10));
    if (this.isCalm) this.disturbLittle();
    else await super.disturb();
    this.talk();
  }

  private disturbLittle(): void {
    const { random, nodeIds, down, ids } = this;
    const up = nodeIds.filter((nodeId) => !down.has(nodeId));
    switch (random.weighted({ crash: 4, start: 2, cut: 2, mend: 2, restart: 1, move: 3 })) {
      case 'crash': {
        const nodeId = random.pick(up);
        const left = up.filter((other) => other !== nodeId && this.knowing.has(other));
        if (2 * left.length <= nodeIds.length) return this.startAll();
        return this.kill(nodeId);
      }
      case 'start':
        return this.startAll();
      case 'cut':
        this.mendAll();
        if (down.size === 0) this.cut(`${random.pick(ids)}:${random.pick(nodeIds)}`);
        return;
      case 'mend':
        return this.mendAll();
      case 'restart':
        return this.begin(random.pick(ids));
      case 'move':
        return this.move(random.pick(up), random.pick(up));
    }
  }

  /** Asks all satellites to move to one node, which may be unable to accept them. */
  private move(by: number, to: number): void {
    const { connect, clock } = this.cluster.program(by);
    void connect('satellites')
      .then((connection) => new SatellitesClient(connection, { clock }).move({ to }))
      .catch(() => undefined);
  }

  /** A node's clients end with it. */
  private end(nodeId: number): void {
    for (const program of this.programs) if (program.nodeId === nodeId) program.die();
  }

  private enterWhereNobodyIs(): void {
    for (const nodeId of [...this.nodeIds, ...this.ids]) {
      for (const [i, group] of this.groups.entries()) {
        if (nodeId >= FIRST && (nodeId + i) % 2 === 0) continue;
        const isThere = this.programs.some(
          (one) => one.nodeId === nodeId && one.group === group && !one.isOver && one.lost === undefined,
        );
        if (!isThere) this.enter(nodeId, group);
      }
    }
  }

  private enter(nodeId: number, group: string): void {
    const pid = ++this.lastPid;
    const client = nodeId < FIRST ? this.connect(nodeId, pid) : this.around.satellites.get(nodeId)?.program(pid);
    if (client !== undefined) this.programs.push(new GroupProgram(nodeId, pid, group, client));
  }

  private connect(nodeId: number, pid: number): CpgClient | undefined {
    const { cluster, down, isCalm, nodeIds } = this;
    if (down.has(nodeId) || cluster.node(nodeId).state !== 'operational') return undefined;
    // A node that has just begun may be alone for a moment.
    if (isCalm && 2 * cluster.node(nodeId).members.length <= nodeIds.length) return undefined;
    return new CpgClient(cluster.node(nodeId).connect('cpg'), { pid, clock: cluster.program(nodeId).clock });
  }

  private talk(): void {
    const { random } = this;
    for (const program of this.programs) {
      if (!program.isIn || this.said >= MESSAGES || random.chance(0.5)) continue;
      for (let count = random.between(1, 3); count > 0; count--) {
        this.said++;
        program.say(this.lengthOfMessage());
      }
    }
  }

  private lengthOfMessage(): number {
    const { random } = this;
    switch (random.weighted({ short: 16, long: 3, longest: 1 })) {
      case 'short':
        return random.between(20, 200);
      case 'long':
        return random.between(1000, 7000);
      case 'longest':
        // More than one token visit can send, so a node may die in mid-message.
        return random.between(20_000, 60_000);
    }
  }

  get orderCheck(): OrderCheck {
    if (!this.isCalm) return 'partitioned';
    // Nodes that start while a ring is being formed can break it up, so that no part has the order.
    return [...this.cores.values()].every((count) => 2 * count > this.nodeIds.length) ? 'strict' : 'relaxed';
  }

  private check(): void {
    const isCalm = this.orderCheck === 'strict';
    for (const group of this.groups) {
      const programs = this.programs.filter((program) => program.group === group);
      const violate = (property: string, text: string): void => this.violate(property, `${group}: ${text}`);
      checkGroup(programs, isSatellite, isCalm, violate);
      const lasting = programs.filter(
        ({ nodeId, isOver, lost }) => isSatellite(nodeId) || isOver || lost === undefined,
      );
      if (isCalm) checkCalmGroup(lasting, isSatellite, violate);
      const there = programs.filter(({ isOver, lost }) => !isOver && lost === undefined);
      const expected = there
        .map(({ nodeId, pid }) => ({ nodeId, pid }))
        .sort((a, b) => a.nodeId - b.nodeId || a.pid - b.pid);
      const text = expected.map(({ nodeId, pid }) => `${nodeId}.${pid}`).join(' ');
      for (const { name, members } of there) {
        if (members !== text) violate('T6 all agree on the members', `${name} has ${members}; they are ${text}`);
      }
    }
  }
}
