import type { Clock, Logger, Timer } from 'chorale/sdk/engine';
import { DiskState, idleBlock, readNodeBlock, writeNodeBlock } from '../layout-status.js';
import type { NodeBlock } from '../layout-status.js';
import { DiskOperation, neededScore } from './contracts.js';
import type { ClusterManager, Rules, Score, SharedDisk } from './contracts.js';
import { Member } from './member.js';
import type { Turn } from './member.js';
import type { Report } from './report.js';
import { Wait } from './wait.js';
import { WriteTimes } from './write-times.js';

/** What a keeper is given. */
export interface KeeperBindings {
  readonly node: number;
  readonly rules: Rules;
  readonly clock: Clock;
  /** Seconds since 1970. */
  readonly unixTime: () => number;
  /** Another number in each life of the program. */
  readonly incarnation: bigint;
  readonly disk: SharedDisk;
  readonly cman: ClusterManager;
  readonly score: () => Score;
  /** Ends this machine at once: others act as if it were gone. */
  readonly restart: (reason: string) => void;
  readonly log: Logger;
  /** Told after each look. */
  readonly report: (report: Report) => void;
}

/** How a keeper ended: it was asked to, or the machine is restarted. */
export type Ending = 'stopped' | 'restarted';

/** The keeper cannot go on; the message says why. */
export class KeeperError extends Error {
  override name = 'KeeperError';
}

/**
 * Keeps the block of this node alive, and tells cman whether the disk's votes count.
 *
 * They do by what it knows well only: for `tko` intervals from the start of a look that ended with its own block written. Others need
 * longer than that to find it dead, and longer still to have another master. A disk that hangs keeps its promises waiting, not the clock.
 */
export class Keeper {
  private rules: Rules;
  private readonly member: Member;
  private readonly patienceMs: number;
  /** Between looks, until the end. */
  private readonly wait: Wait;
  /** Runs as long as what it knows is good. */
  private readonly lease: Timer;
  /** Runs while the disk is at work. */
  private readonly hung: Timer;
  private operation: DiskOperation = DiskOperation.READ;
  private readonly writes = new WriteTimes();
  private looking: Promise<void> | undefined;
  private lastTime = 0;
  private badLooks = 0;
  /** As cman has them. */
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
    this.patienceMs = rules.intervalMs * rules.tko;
    this.votes = rules.masterWins ? 0 : rules.votes;
    this.wait = new Wait(clock);
    this.lease = clock.timer(() => this.loseTouch());
    this.hung = clock.timer(() => given.cman.tellHung(this.operation));
  }

  /** Rejects with a KeeperError when it cannot go on: the disk's votes do not count here then. */
  async run(stop: AbortSignal): Promise<Ending> {
    const end = (): void => this.wait.end();
    stop.addEventListener('abort', end);
    if (stop.aborted) end();
    const isOver = (): boolean => stop.aborted || this.isRestarting || this.failure !== undefined;
    // Others see this node, and it them, before it takes part.
    for (let look = 0; look < this.rules.tko && !isOver(); look++) await this.interval();
    if (!isOver()) await this.begin();
    while (!isOver()) await this.interval();
    stop.removeEventListener('abort', end);
    this.lease.stop();
    if (!this.isRestarting) await this.leave();
    // A master that hands over has used the disk until now.
    this.lease.stop();
    this.hung.stop();
    if (this.isRestarting) return 'restarted';
    if (this.failure !== undefined) throw this.failure;
    return 'stopped';
  }

  /** Takes over what may change while nodes work together. Times may not: all nodes count on each other's. */
  follow({ votes, masterWins, reboot, stopCman, ioTimeout, paranoid, allowKill, maxErrorCycles }: Rules): void {
    this.rules = {
      ...this.rules,
      ...{ votes, reboot, stopCman, ioTimeout, paranoid, allowKill, maxErrorCycles },
      masterWins: masterWins && this.rules.masterWins,
    };
    this.member.follow(this.rules);
  }

  /** Another node says that the disk does not answer it. */
  hears(node: number): void {
    this.member.giveTime(node);
  }

  private async begin(): Promise<void> {
    const { score, cman } = this.given;
    const { rules } = this;
    const last = score();
    if (rules.stopCman && !this.lease.running) return this.leaveCluster('the disk does not answer');
    if (rules.stopCman && last.score < neededScore(rules, last)) {
      return this.leaveCluster(`score ${last.score} of ${last.most} is not enough`);
    }
    let refusal: unknown;
    try {
      // An earlier life of this program may have left it there, with other votes, and counting.
      await cman.registerQuorumDevice(rules.name, this.votes).catch((error: unknown) => (refusal = error));
      await cman.updateQuorumDevice(rules.name, this.votes);
      this.isRegistered = true;
      this.tell(false);
    } catch (error) {
      this.fail(`cman does not take the quorum disk: ${textOf(refusal ?? error)}`);
    }
    this.member.rest();
  }

  /** A look, and the rest of its time. */
  private async interval(): Promise<void> {
    const { clock } = this.given;
    const started = clock.now();
    const looking = this.look(started).finally(() => (this.looking = undefined));
    this.looking = looking;
    await this.wait.until(looking);
    const used = clock.now() - started;
    if (this.rules.paranoid && used > this.patienceMs) this.restart(`a look at the disk took ${Math.round(used)} ms`);
    await this.wait.for(this.rules.intervalMs - used);
  }

  private async look(started: number): Promise<void> {
    const { clock, disk, cman, score, report } = this.given;
    try {
      const answered = cman.members().catch((error: unknown) => {
        throw new KeeperError(`cman does not answer: ${textOf(error)}`);
      });
      const [sectors, members] = await Promise.all([this.timed(DiskOperation.READ, disk.read()), answered]);
      // Much may have happened since.
      if (clock.now() - started > this.patienceMs) return;
      const blocks = sectors.map((sector, index) => readNodeBlock(sector, index + 1));
      const turn = this.member.look({ blocks, members, score: score() });
      await this.act(turn, members, started);
      if (turn.problem === undefined) this.badLooks = 0;
      else this.badLook(turn.problem);
    } catch (error) {
      if (error instanceof KeeperError) this.fail(error.message);
      else this.badLook(textOf(error));
    }
    report(this.reported());
  }

  /** What is lost is told at once; what is won, when the others can see this node's part in it. */
  private async act(
    { vote, evict, restart, problem }: Turn,
    members: readonly number[],
    started: number,
  ): Promise<void> {
    const { rules } = this;
    const { state } = this.member;
    if (vote === 'no') this.tell(false);
    if (rules.masterWins && state !== DiskState.MASTER) this.setVotes(0);
    if (restart !== undefined) return this.restart(restart);
    for (const node of evict) await this.evict(node, members);
    await this.writeOwn();
    const left = started + this.patienceMs - this.given.clock.now();
    if (problem !== undefined || left <= 0) return;
    const wasGood = this.lease.running;
    this.lease.start(left);
    const isFor = vote === 'yes' || (vote === 'renew' && this.counts);
    if (!isFor || !wasGood || this.isLeaving) return;
    if (!rules.masterWins || state === DiskState.MASTER) this.setVotes(rules.votes);
    this.tell(true);
  }

  private async evict(node: number, members: readonly number[]): Promise<void> {
    const { disk, cman, log, node: writer, incarnation, unixTime } = this.given;
    log.log('warning', `evicting node ${node}`);
    const notice = { ...idleBlock(node, unixTime()), writer, incarnation, state: DiskState.EVICTED };
    await this.timed(DiskOperation.WRITE, disk.write(node, writeNodeBlock(notice, disk.sectorBytes)));
    if (!this.rules.allowKill || !members.includes(node)) return;
    cman.killNode(node).catch((error: unknown) => {
      log.log('error', `cman does not kill node ${node}: ${textOf(error)}`);
    });
  }

  private async writeOwn(): Promise<void> {
    const { clock, disk, node, incarnation, unixTime } = this.given;
    // The others see by it that this node lives, also while its clock is set back.
    this.lastTime = Math.max(unixTime(), this.lastTime + 1);
    const { averageWriteUs, lastWriteUs } = this.writes;
    const own: NodeBlock = {
      ...{ node, writer: node, time: this.lastTime, incarnation, averageWriteUs, lastWriteUs },
      ...this.member.said,
    };
    this.member.wrote(undefined);
    const began = clock.now();
    await this.timed(DiskOperation.WRITE, disk.write(node, writeNodeBlock(own, disk.sectorBytes)));
    this.writes.add(clock.now() - began);
    this.member.wrote(own);
  }

  private async timed<T>(operation: DiskOperation, work: Promise<T>): Promise<T> {
    this.operation = operation;
    this.hung.start(this.patienceMs / 2);
    try {
      return await work;
    } finally {
      this.hung.stop();
    }
  }

  private badLook(problem: string): void {
    const { ioTimeout, maxErrorCycles } = this.rules;
    this.badLooks++;
    this.given.log.log('error', problem);
    if (ioTimeout || maxErrorCycles === 0 || this.badLooks < maxErrorCycles) return;
    this.fail(`${this.badLooks} looks at the disk in a row had errors, the last: ${problem}`);
  }

  /** Others may find this node dead soon. */
  private loseTouch(): void {
    const { rules } = this;
    const reason = `the disk has not been read and written for ${this.patienceMs / 1000} s`;
    this.given.log.log('error', `${reason}: its votes do not count here`);
    this.tell(false);
    this.member.stepDown();
    if (rules.masterWins) this.setVotes(0);
    if (rules.ioTimeout) this.restart(reason);
  }

  private tell(available: boolean): void {
    if (!this.isRegistered) return;
    const { cman, log } = this.given;
    if (available !== this.counts) log.log('notice', `the disk's votes ${available ? 'count' : 'do not count'} here`);
    this.counts = available;
    this.ask(cman.pollQuorumDevice(available));
  }

  private setVotes(votes: number): void {
    if (votes === this.votes || !this.isRegistered) return;
    this.votes = votes;
    this.ask(this.given.cman.updateQuorumDevice(this.rules.name, votes));
  }

  private ask(request: Promise<void>): void {
    request.catch((error: unknown) => this.fail(`cman does not answer: ${textOf(error)}`));
  }

  private async leaveCluster(reason: string): Promise<void> {
    this.fail(`${reason}: this node leaves the cluster`);
    try {
      await this.given.cman.leave();
    } catch (error) {
      this.restart(`${reason}, and cman does not end: ${textOf(error)}`);
    }
  }

  private restart(reason: string): void {
    if (this.isRestarting) return;
    this.isRestarting = true;
    this.tell(false);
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
    this.tell(false);
    if (this.looking !== undefined) await last.until(this.looking, this.patienceMs);
    if (this.looking === undefined) await last.until(this.handOver(), this.handOverMs + this.patienceMs);
    else log.log('error', 'the disk hangs: it does not say that this node has left');
    if (!this.isRegistered) return;
    const unregistered = cman.unregisterQuorumDevice().catch((error: unknown) => log.log('warning', textOf(error)));
    await last.until(unregistered, this.patienceMs);
  }

  /** How long the others may take to have another master. */
  private get handOverMs(): number {
    const { intervalMs, tko, upgradeWait, masterWait } = this.rules;
    return intervalMs * (tko + upgradeWait + masterWait);
  }

  /** The last block says that this node takes part no more. */
  private async handOver(): Promise<void> {
    const { clock, log } = this.given;
    const wait = new Wait(clock);
    const end = clock.now() + this.handOverMs;
    if (this.failure !== undefined) await this.restartIfEvicted();
    if (this.isRestarting) return;
    this.member.leave();
    while (this.member.isAwaited && clock.now() < end) {
      await this.look(clock.now());
      await wait.for(this.rules.intervalMs);
    }
    this.member.rest();
    await this.writeOwn().catch((error: unknown) => log.log('error', textOf(error)));
  }

  /** An evicted node's daemon is killed, and without the daemon no cycle gets as far as the eviction notice. */
  private async restartIfEvicted(): Promise<void> {
    const { disk, node, log } = this.given;
    try {
      const reason = this.member.evictionIn(readNodeBlock((await disk.read())[node - 1]!, node));
      if (reason !== undefined) this.restart(reason);
    } catch (error) {
      log.log('error', textOf(error));
    }
  }

  private reported(): Report {
    const { node, unixTime } = this.given;
    const { state, initializing, visible, master, quorate } = this.member;
    const score = this.given.score();
    return {
      ...{ time: unixTime(), node, score: score.score, mostScore: score.most },
      neededScore: neededScore(this.rules, score),
      ...{ state, initializing, visible, master, quorate, counts: this.counts },
    };
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
