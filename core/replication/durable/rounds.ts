import type { RingId } from '../../base/ring.js';
import type { Round } from './messages.proto.js';
import type { Report } from './wire.js';

/** Above the numbers of the rounds that follow a synchronization, so that the members of those ignore it. */
const UNSYNCHRONIZED_ROUND = 2 ** 30;

/**
 * Collects the members' reports for an election. A ring's first round is part of synchronization, which shows who runs the service.
 * Later rounds wait for the same members.
 */
export class Rounds {
  /** Undefined between two rings. */
  current: Round | undefined;
  ringMembers: readonly number[] = [];
  private readonly reports = new Map<number, Report>();
  private awaited = 0;

  beginRing({ representative, seq }: RingId, members: readonly number[]): void {
    this.current = { representative, seq, number: 0 };
    this.ringMembers = members;
    this.reports.clear();
    this.awaited = Infinity;
  }

  /** For a service that all members start on a ring that has synchronized without it. */
  beginWithAll(ringId: RingId, members: readonly number[]): void {
    this.beginRing(ringId, members);
    this.current!.number = UNSYNCHRONIZED_ROUND;
    this.awaited = members.length;
  }

  get isUnsynchronized(): boolean {
    return this.current?.number === UNSYNCHRONIZED_ROUND;
  }

  endRing(): void {
    this.current = undefined;
  }

  isCurrent({ representative, seq, number }: Round): boolean {
    const { current } = this;
    return current?.representative === representative && current.seq === seq && current.number === number;
  }

  next(): void {
    this.current = { ...this.current!, number: this.current!.number + 1 };
    this.reports.clear();
  }

  /** Returns true if the round is complete now. */
  add(report: Report, sender: number): boolean {
    if (!this.isCurrent(report.round) || report.member.node !== sender || this.reports.has(sender)) return false;
    return this.reports.set(sender, report).size === this.awaited;
  }

  /** Ends the round, and returns its reports in the order of the node ids. */
  close(): Report[] {
    this.awaited = this.reports.size;
    return [...this.reports.values()].sort((a, b) => a.member.node - b.member.node);
  }
}
