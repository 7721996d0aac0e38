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
  /** The number of this node's client changes that were requested before it. */
  readonly after: number;
  /** The index that must be applied first. Infinity until its barrier is delivered. */
  index: number;
}

/**
 * Linearizable reads without a write to disk. A read waits for a barrier, a message that is delivered only when every member has it.
 * All members were thus still on this ring after the read began, so no later epoch had committed anything by then. Whatever this epoch
 * had committed precedes the barrier in the total order. One barrier serves all reads that wait for it.
 */
export class Reads {
  private waiting: Waiting[] = [];
  /** This many at the front have a barrier, and this many have had it delivered. */
  private covered = 0;
  private passed = 0;
  private barrier = 0;
  private send: ((barrier: number) => void) | undefined;

  constructor(private readonly proposals: Pick<Proposals, 'requested' | 'answered'>) {}

  get isFull(): boolean {
    return this.waiting.length >= MAX_READS;
  }

  add(read: Read): void {
    this.waiting.push({ read, after: this.proposals.requested, index: Infinity });
    this.request();
  }

  /** An epoch serves, and `send` multicasts a barrier in it. */
  open(send: (barrier: number) => void): void {
    this.send = send;
    this.covered = this.passed = 0;
    this.request();
  }

  close(): void {
    this.send = undefined;
    this.covered = this.passed = 0;
  }

  /** A barrier of this node is delivered, and the log is committed up to `committed`. */
  delivered(barrier: number, committed: number): void {
    if (barrier !== this.barrier) return;
    for (; this.passed < this.covered; this.passed++) this.waiting[this.passed]!.index = committed;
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

  private request(): void {
    if (this.send === undefined || this.passed < this.covered || this.covered === this.waiting.length) return;
    this.covered = this.waiting.length;
    this.send(++this.barrier);
  }
}
