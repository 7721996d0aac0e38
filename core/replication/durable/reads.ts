import { invariant } from '../../base/invariant.js';
import type { Proposals } from './proposals.js';

/** Clients wait while this many reads do. */
const MAX_READS = 4096;

export interface Read {
  run(): void;
  /** The service has become unavailable. */
  fail(): void;
}

interface Waiting {
  readonly read: Read;
  /** The number of this node's client changes that must be answered first. */
  readonly after: number;
  /** The index that must be applied first. Infinity until its barrier is delivered. */
  index: number;
  barrier: number;
}

/**
 * Linearizable reads without a write to disk. A read waits for a barrier that was sent after it began: a safe message, or a question on
 * the direct path. That shows that no later epoch had committed anything by then, and gives an index that covers this epoch's commits.
 */
export class Reads {
  private waiting: Waiting[] = [];
  /** This many at the front have a barrier, and this many have had it delivered. */
  private covered = 0;
  private passed = 0;
  private barrier = 0;
  private send: ((barrier: number) => void) | undefined;
  private mayOverlap: (() => boolean) | undefined;

  constructor(private readonly proposals: Pick<Proposals, 'requested' | 'requestedBy' | 'answered'>) {}

  get isFull(): boolean {
    return this.waiting.length >= MAX_READS;
  }

  /** A client's read follows its own changes, and any other follows those of all clients. */
  add(read: Read, owner?: string): void {
    const { requested, requestedBy } = this.proposals;
    const after = owner === undefined ? requested : (requestedBy.get(owner) ?? 0);
    this.waiting.push({ read, after, index: Infinity, barrier: 0 });
    this.request();
  }

  /** An epoch serves. Unless `mayOverlap` allows more, one barrier is outstanding at a time. */
  open(send: (barrier: number) => void, mayOverlap?: () => boolean): void {
    this.mayOverlap = mayOverlap;
    this.send = send;
    this.restart();
  }

  /** The barriers so far do not count. */
  restart(): void {
    this.covered = this.passed = 0;
    this.request();
  }

  close(): void {
    this.send = undefined;
    this.covered = this.passed = 0;
  }

  /** A barrier of this node is delivered, and the log is committed up to `committed`. */
  delivered(barrier: number, committed: number): void {
    const { waiting } = this;
    while (this.passed < this.covered && waiting[this.passed]!.barrier <= barrier)
      waiting[this.passed++]!.index = committed;
    this.request();
  }

  /** Runs the reads that have nothing left to wait for, until `pauses` returns true. */
  proceed(applied: number, pauses?: () => boolean): void {
    while (this.passed > 0) {
      const { read, after, index } = this.waiting[0]!;
      invariant(index < Infinity, 'a read runs only after its barrier', this.passed, this.covered);
      if (applied < index || this.proposals.answered < after) return;
      this.waiting.shift();
      this.passed--;
      this.covered--;
      read.run();
      if (this.passed > 0 && pauses?.() === true) return;
    }
  }

  failAll(): void {
    const { waiting } = this;
    this.waiting = [];
    this.covered = this.passed = 0;
    for (const { read } of waiting) read.fail();
  }

  /** Sends a barrier for the reads that have none. */
  request(): void {
    const { waiting } = this;
    if (this.covered === waiting.length || this.send === undefined) return;
    if (this.passed < this.covered && this.mayOverlap?.() !== true) return;
    this.barrier++;
    while (this.covered < waiting.length) waiting[this.covered++]!.barrier = this.barrier;
    this.send(this.barrier);
  }
}
