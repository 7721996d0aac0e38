import type { Clock, Logger, Timer } from 'chorale/sdk/engine';
import { messageOf } from 'chorale/sdk/library';
import { numbers } from '../../libcman/fields.js';
import { NodeState } from '../../libcman/protocol.js';
import { DiskState, idleBlock, readNodeBlock, writeNodeBlock, type NodeBlock } from '../layout-status.js';
import type { DiskUse } from '../program-output.js';
import {
  DiskOperation,
  neededScore,
  type ClusterManager,
  type Rules,
  type Score,
  type SharedDisk,
} from './contracts.js';
import { Member, type Turn } from './member.js';
import type { Report } from './report.js';
import { Wait } from './wait.js';

/** The weight of a write in the moving average of their latency. */
const SAMPLE_WEIGHT = 1 / 8;
/** A poll that is this late may mean that the disk hangs. */
const OVERDUE_CYCLES = 1.5;

export interface KeeperBindings {
  readonly node: number;
  readonly rules: Rules;
  readonly clock: Clock;
  /** Seconds since 1970. */
  readonly unixTime: () => number;
  /** Differs in each run of the program. */
  readonly incarnation: bigint;
  readonly disk: SharedDisk;
  readonly cman: ClusterManager;
  readonly score: () => Score;
  /** Reboots this machine at once, because other nodes act as if it were gone. */
  readonly restart: (reason: string) => void;
  readonly log: Logger;
  /** Called after each cycle. */
  readonly report: (report: Report) => void;
  /** Called when `use` may have changed, also while a cycle hangs. */
  readonly changed?: () => void;
}

/** The keeper was stopped, or is rebooting the machine. */
export type Ending = 'stopped' | 'restarted';

/** A fatal error of the keeper. */
export class KeeperError extends Error {
  override name = 'KeeperError';
}

/**
 * qdiskd's main loop: updates this node's block, and reports to cman whether the disk's votes count.
 *
 * The votes count only on a lease: `tko` intervals from the start of a cycle that wrote this node's block. Other nodes need longer
 * than that to declare it dead, and longer still to elect another master. The lease is a timer, so it expires even if I/O hangs.
 */
export class Keeper {
  private rules: Rules;
  readonly member: Member;
  private readonly leaseMs: number;
  /** The wait between cycles, which ends early on exit. */
  private readonly wait: Wait;
  /** Runs while the last cycle's result is valid. */
  private readonly lease: Timer;
  /** Runs while disk I/O is outstanding. It then notifies all nodes, so that they give this one more time. */
  private readonly hung: Timer;
  private operation: DiskOperation = DiskOperation.READ;
  private readonly latency = { lastWriteUs: 0, averageWriteUs: 0 };
  private running: Promise<void> | undefined;
  private lastTime = 0;
  private badCycles = 0;
  private problem: string | undefined;
  private evictions = 0;
  private lastEvicted: number | undefined;
  /** As last reported to cman. */
  private votes: number;
  private counts = false;
  private isRegistered = false;
  private isLeaving = false;
  private isRestarting = false;
  private failure: KeeperError | undefined;

  constructor(private readonly given: KeeperBindings) {
    const { node, rules, clock, log } = given;
    this.rules = rules;
    this.member = new Member(node, rules, log);
    this.leaseMs = rules.intervalMs * rules.tko;
    this.votes = rules.masterWins ? 0 : rules.votes;
    this.wait = new Wait(clock);
    this.lease = clock.timer(() => this.leaseExpired());
    this.hung = clock.timer(() => {
      given.cman.sendData(numbers(this.operation));
      this.setProblem(`a ${this.operation === DiskOperation.READ ? 'read' : 'write'} hangs`);
    });
  }

  get use(): Omit<DiskUse, 'failing'> {
    const { problem, evictions, lastEvicted, rules, member } = this;
    const { master, score, mostScore, neededScore } = this.reported();
    const mustHandOver = rules.masterWins && member.state === DiskState.MASTER;
    return { master, mustHandOver, score, mostScore, neededScore, problem, evictions, lastEvicted };
  }

  /** Rejects with a KeeperError on a fatal error, after which the disk's votes do not count on this node. */
  async run(stop: AbortSignal): Promise<Ending> {
    const end = (): void => this.wait.end();
    stop.addEventListener('abort', end);
    if (stop.aborted) end();
    const isOver = (): boolean => stop.aborted || this.isRestarting || this.failure !== undefined;
    // This node and the others must see each other before it participates.
    for (let cycle = 0; cycle < this.rules.tko && !isOver(); cycle++) await this.interval();
    if (!isOver()) await this.begin();
    while (!isOver()) await this.interval();
    stop.removeEventListener('abort', end);
    this.lease.stop();
    if (!this.isRestarting) await this.leave();
    // A master's handover may have renewed the lease.
    this.lease.stop();
    this.hung.stop();
    if (this.isRestarting) return 'restarted';
    if (this.failure !== undefined) throw this.failure;
    return 'stopped';
  }

  /** Applies the settings that may change at run time. Timings may not, because all nodes rely on each other's. */
  follow({ votes, masterWins, reboot, stopCman, ioTimeout, paranoid, allowKill, maxErrorCycles }: Rules): void {
    this.rules = {
      ...this.rules,
      votes,
      reboot,
      stopCman,
      ioTimeout,
      paranoid,
      allowKill,
      maxErrorCycles,
      masterWins: masterWins && this.rules.masterWins,
    };
    this.member.rules = this.rules;
  }

  private async begin(): Promise<void> {
    const { score, cman } = this.given;
    const { rules } = this;
    const last = score();
    if (rules.stopCman && !this.lease.running) return this.leaveCluster('the disk does not answer');
    if (rules.stopCman && last.score < neededScore(rules, last)) {
      return this.leaveCluster(`score ${last.score} of ${last.max} is not enough`);
    }
    let refusal: unknown;
    try {
      // A previous run may have left the device registered and available, with other votes.
      await cman.registerQuorumDevice(rules.name, this.votes).catch((error: unknown) => (refusal = error));
      await cman.updateQuorumDevice(rules.name, this.votes);
      this.isRegistered = true;
      this.poll(false);
    } catch (error) {
      this.fail(`cman refused the quorum disk: ${messageOf(refusal ?? error)}`);
    }
    this.member.rest();
  }

  /** Runs one cycle and waits for the rest of the interval. */
  private async interval(): Promise<void> {
    const { clock } = this.given;
    const started = clock.now();
    const running = this.cycle(started).finally(() => (this.running = undefined));
    this.running = running;
    await this.wait.until(running);
    const used = clock.now() - started;
    if (this.rules.paranoid && used > this.leaseMs) this.restart(`a quorum disk cycle took ${Math.round(used)} ms`);
    await this.wait.for(this.rules.intervalMs - used);
  }

  private async cycle(started: number): Promise<void> {
    const { clock, disk, cman, score, report } = this.given;
    try {
      const answered = cman.nodes().catch((error: unknown) => {
        throw new KeeperError(`cman does not answer: ${messageOf(error)}`);
      });
      const [sectors, nodes] = await Promise.all([this.timed(DiskOperation.READ, disk.read()), answered]);
      // The data is too old to act on.
      if (clock.now() - started > this.leaseMs) return;
      const members = nodes.filter(({ id, state }) => id > 0 && state === NodeState.MEMBER).map(({ id }) => id);
      const blocks = sectors.map((sector, index) => readNodeBlock(sector, index + 1));
      const turn = this.member.cycle({ blocks, members, score: score() });
      await this.act(turn, started);
      if (turn.problem === undefined) this.goodCycle();
      else this.badCycle(turn.problem);
    } catch (error) {
      if (error instanceof KeeperError) this.fail(error.message);
      else this.badCycle(messageOf(error));
    }
    report(this.reported());
    this.given.changed?.();
  }

  /** Losing the votes is reported at once; gaining them only after this node's block is written, where others can see it. */
  private async act({ vote, judge, evict, restart, problem }: Turn, started: number): Promise<void> {
    const { rules } = this;
    const { state } = this.member;
    if (vote === 'no') this.poll(false);
    if (rules.masterWins && state !== DiskState.MASTER) this.setVotes(0);
    if (restart !== undefined) return this.restart(restart);
    for (const node of evict) await this.evict(node);
    await this.writeOwn();
    const left = started + this.leaseMs - this.given.clock.now();
    if (problem !== undefined || left <= 0) return;
    const wasGood = this.lease.running;
    this.lease.start(left);
    const isFor = vote === 'yes' || (vote === 'renew' && this.counts);
    if (!isFor || !wasGood || this.isLeaving) return;
    if (!rules.masterWins || state === DiskState.MASTER) this.setVotes(rules.votes);
    this.poll(true, judge);
  }

  private async evict(node: number): Promise<void> {
    const { disk, cman, log, node: writer, incarnation, unixTime } = this.given;
    log.log('warning', `evicting node ${node}`);
    this.evictions++;
    this.lastEvicted = node;
    const notice = { ...idleBlock(node, unixTime()), writer, incarnation, state: DiskState.EVICTED };
    await this.timed(DiskOperation.WRITE, disk.write(node, writeNodeBlock(notice, disk.sectorBytes)));
    if (!this.rules.allowKill || this.member.peers.some((peer) => peer.node === node && peer.hasBeenAbsent)) return;
    cman.killNode(node).catch((error: unknown) => {
      log.log('error', `cman failed to kill node ${node}: ${messageOf(error)}`);
    });
  }

  private async writeOwn(): Promise<void> {
    const { clock, disk, node, incarnation, unixTime } = this.given;
    // The timestamp is the heartbeat, so it must change even if the wall clock is set back.
    this.lastTime = Math.max(unixTime(), this.lastTime + 1);
    const { latency, lastTime: time } = this;
    const own: NodeBlock = { node, writer: node, time, incarnation, ...latency, ...this.member.blockFields };
    this.member.wrote(undefined);
    const began = clock.now();
    await this.timed(DiskOperation.WRITE, disk.write(node, writeNodeBlock(own, disk.sectorBytes)));
    const weight = latency.lastWriteUs === 0 ? 1 : SAMPLE_WEIGHT;
    latency.lastWriteUs = Math.round(1000 * (clock.now() - began));
    latency.averageWriteUs += Math.round(weight * (latency.lastWriteUs - latency.averageWriteUs));
    this.member.wrote(own);
  }

  private async timed<T>(operation: DiskOperation, work: Promise<T>): Promise<T> {
    this.operation = operation;
    this.hung.start(this.leaseMs / 2);
    try {
      return await work;
    } finally {
      this.hung.stop();
    }
  }

  /** A lasting problem is logged once. */
  private setProblem(problem: string): void {
    if (problem !== this.problem) this.given.log.log('error', problem);
    this.problem = problem;
    this.given.changed?.();
  }

  private goodCycle(): void {
    this.badCycles = 0;
    // The cycle may have ended too late to renew the lease.
    if (this.problem === undefined || !this.lease.running) return;
    this.problem = undefined;
    this.given.log.log('notice', 'the disk works again');
  }

  private badCycle(problem: string): void {
    const { ioTimeout, maxErrorCycles } = this.rules;
    this.badCycles++;
    this.setProblem(problem);
    if (ioTimeout || maxErrorCycles === 0 || this.badCycles < maxErrorCycles) return;
    this.fail(`${this.badCycles} consecutive quorum disk cycles had errors, the last: ${problem}`);
  }

  /** Other nodes may soon declare this one dead. */
  private leaseExpired(): void {
    const { rules } = this;
    const reason = `the disk has not been read and written for ${this.leaseMs / 1000} s`;
    this.given.log.log('error', `${reason}: its votes do not count here`);
    this.poll(false);
    this.member.stepDown();
    if (rules.masterWins) this.setVotes(0);
    this.problem ??= reason;
    this.given.changed?.();
    if (rules.ioTimeout) this.restart(reason);
  }

  private poll(available: boolean, master = 0): void {
    if (!this.isRegistered) return;
    const { cman, log } = this.given;
    if (available !== this.counts) log.log('notice', `the disk's votes ${available ? 'count' : 'do not count'} here`);
    this.counts = available;
    this.ask(cman.pollQuorumDevice(available, { master, validMs: OVERDUE_CYCLES * this.rules.intervalMs }));
  }

  private setVotes(votes: number): void {
    if (votes === this.votes || !this.isRegistered) return;
    this.votes = votes;
    this.ask(this.given.cman.updateQuorumDevice(this.rules.name, votes));
  }

  private ask(request: Promise<void>): void {
    request.catch((error: unknown) => this.fail(`cman does not answer: ${messageOf(error)}`));
  }

  private async leaveCluster(reason: string): Promise<void> {
    this.fail(`${reason}: this node leaves the cluster`);
    try {
      await this.given.cman.leave({ isForced: true });
    } catch (error) {
      this.restart(`${reason}, and cman failed to stop: ${messageOf(error)}`);
    }
  }

  private restart(reason: string): void {
    if (this.isRestarting) return;
    this.isRestarting = true;
    this.poll(false);
    this.given.restart(reason);
    this.wait.end();
  }

  private fail(reason: string): void {
    this.failure ??= new KeeperError(reason);
    this.wait.end();
  }

  private async leave(): Promise<void> {
    const { clock, cman, log } = this.given;
    const last = new Wait(clock);
    this.isLeaving = true;
    this.poll(false);
    if (this.running !== undefined) await last.until(this.running, this.leaseMs);
    if (this.running === undefined) await last.until(this.handOver(), this.handOverMs + this.leaseMs);
    else log.log('error', 'disk I/O hangs: cannot record that this node has left');
    if (!this.isRegistered) return;
    const unregistered = cman.unregisterQuorumDevice().catch((error: unknown) => log.log('warning', messageOf(error)));
    await last.until(unregistered, this.leaseMs);
  }

  /** The time that the other nodes may need to elect a new master. */
  private get handOverMs(): number {
    const { intervalMs, tko, upgradeWait, masterWait } = this.rules;
    return intervalMs * (tko + upgradeWait + masterWait);
  }

  /** Hands over the master role, then writes a final block that marks this node as stopped. */
  private async handOver(): Promise<void> {
    const { clock, log } = this.given;
    const wait = new Wait(clock);
    const end = clock.now() + this.handOverMs;
    await this.restartIfEvicted();
    if (this.isRestarting) return;
    this.member.leave();
    while (this.member.isAwaited && clock.now() < end) {
      await this.cycle(clock.now());
      await wait.for(this.rules.intervalMs);
    }
    this.member.rest();
    await this.writeOwn().catch((error: unknown) => log.log('error', messageOf(error)));
  }

  /** An evicted node's daemon is killed. It may stop this program as it ends, and without it no cycle gets as far as the notice. */
  private async restartIfEvicted(): Promise<void> {
    const { disk, node, log } = this.given;
    try {
      const reason = this.member.evictionIn(readNodeBlock((await disk.read())[node - 1]!, node));
      if (reason !== undefined) this.restart(reason);
    } catch (error) {
      log.log('error', messageOf(error));
    }
  }

  private reported(): Report {
    const { node, unixTime } = this.given;
    const { state, initializing, visible, master, quorate } = this.member;
    const score = this.given.score();
    return {
      time: unixTime(),
      node,
      score: score.score,
      mostScore: score.max,
      neededScore: neededScore(this.rules, score),
      state,
      initializing,
      visible,
      master,
      quorate,
      counts: this.counts,
    };
  }
}
