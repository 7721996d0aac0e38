import type { Clock, Timer } from 'chorale/sdk/engine';
import { eventPacket, reply } from '../libcman/packet.js';
import { Command, Errno, LeaveReason, Reason, ShutdownFlag } from '../libcman/protocol.js';
import type { Program } from './program.js';
import { Refusal } from './refusal.js';

export interface ShutdownDependencies {
  readonly clock: Clock;
  /** The clients that may veto a shutdown. */
  listeners(): readonly Program[];
  /** Whether the engines that hold a port agree. */
  mayLeave(): boolean;
  timeoutMs(): number;
  /** Begins the daemon's planned stop. */
  stopDaemon(): void;
  /** Multicasts that this node is leaving, and calls `done` when all members know it. */
  announce(reason: number, done: () => void): void;
}

interface Question {
  readonly asker: Program;
  readonly flags: number;
  readonly answers: Map<Program, boolean | undefined>;
}

/** Asks the clients whether the node may leave. It keeps its votes until it has handed its work over. */
export class Shutdown {
  /** This node's LEAVE is queued, so all that it sends from now on is delivered after that. */
  hasAnnounced = false;
  /** This node's LEAVE has been delivered. */
  hasLeft = false;
  private question: Question | undefined;
  /** The client that waits for the leave to complete. */
  private waiting: Program | undefined;
  private readonly timeout: Timer;
  /** Set once the node is leaving. */
  private reason: number | undefined;

  constructor(private readonly dependencies: ShutdownDependencies) {
    this.timeout = dependencies.clock.timer(() => this.decide());
  }

  get isAsked(): boolean {
    return this.question !== undefined;
  }

  get lowersQuorum(): boolean {
    return this.reason === LeaveReason.REMOVED;
  }

  ask(asker: Program, flags: number): void {
    if (this.question !== undefined || this.reason !== undefined) throw new Refusal('EALREADY');
    this.question = { asker, flags, answers: new Map() };
    for (const program of this.dependencies.listeners()) this.joined(program);
    this.timeout.start(this.dependencies.timeoutMs());
    this.decideIfAnswered();
  }

  /** A client that subscribes during a shutdown request is asked too. */
  joined(program: Program): void {
    const { question } = this;
    if (question === undefined) return;
    question.answers.set(program, undefined);
    program.write(eventPacket(Reason.TRY_SHUTDOWN, question.flags));
  }

  answered(program: Program, isYes: boolean): void {
    if (this.question?.answers.has(program) !== true) return;
    this.question.answers.set(program, isYes);
    this.decideIfAnswered();
  }

  /** A disconnected client counts as agreeing. If it made the request, the request is cancelled. */
  gone(program: Program): void {
    if (this.waiting === program) this.waiting = undefined;
    if (this.question?.asker === program) {
      this.question = undefined;
      this.timeout.stop();
    } else this.answered(program, true);
  }

  leave(reason: number): void {
    this.reason = reason;
    this.dependencies.stopDaemon();
  }

  /** Leaves the cluster before the daemon's stop. It is for a node that has no votes to keep until then. */
  withdraw(): void {
    this.hasAnnounced = true;
    this.dependencies.announce(LeaveReason.DOWN, () => undefined);
  }

  /** The handover is complete. */
  finish(done: () => void): void {
    if (this.reason === undefined) return done();
    this.hasAnnounced = true;
    this.dependencies.announce(this.reason, () => {
      this.waiting?.write(reply(Command.TRY_SHUTDOWN, 0));
      this.waiting = undefined;
      done();
    });
  }

  close(): void {
    this.timeout.stop();
  }

  private decideIfAnswered(): void {
    if ([...this.question!.answers.values()].every((answer) => answer !== undefined)) this.decide();
  }

  private decide(): void {
    const { asker, flags, answers } = this.question!;
    this.question = undefined;
    this.timeout.stop();
    const isAgreed = [...answers.values()].every((answer) => answer === true) && this.dependencies.mayLeave();
    if (!isAgreed && (flags & ShutdownFlag.ANYWAY) === 0) {
      asker.write(reply(Command.TRY_SHUTDOWN, -Errno.EBUSY));
      return;
    }
    this.waiting = asker;
    this.leave((flags & ShutdownFlag.REMOVED) === 0 ? LeaveReason.DOWN : LeaveReason.REMOVED);
  }
}
