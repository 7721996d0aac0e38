import type { OrfToken } from '../wire/orf-token.js';
import { SequencerKind } from '../wire/sequencer-frame.js';
import type { RingState } from './ring-state.js';
import { before, notAfter } from './sequence.js';

const CAPACITY = 512;

/** The grants of this node that its aru has not passed, in their order. It stays responsible for them after its term. */
export class OpenGrants {
  private readonly members = new Uint32Array(CAPACITY);
  private readonly firsts = new Uint32Array(CAPACITY);
  private readonly counts = new Uint32Array(CAPACITY);
  private head = 0;
  private tail = 0;

  constructor(private readonly ring: RingState) {}

  get isFull(): boolean {
    return following(this.tail) === this.head;
  }

  clear(): void {
    this.head = this.tail;
  }

  add(member: number, first: number, count: number): void {
    this.members[this.tail] = member;
    this.firsts[this.tail] = first;
    this.counts[this.tail] = count;
    this.tail = following(this.tail);
  }

  /** Counts the numbers after `lastUsed` that a member has been granted. */
  unused(member: number, lastUsed: number): number {
    this.prune();
    let unused = 0;
    for (let i = this.head; i !== this.tail; i = following(i))
      if (this.members[i] === member && before(lastUsed, this.firsts[i]!)) unused += this.counts[i]!;
    return unused;
  }

  repeat(member: number): void {
    for (let i = this.head; i !== this.tail; i = following(i))
      if (this.members[i] === member)
        this.ring.numbering.send(member, SequencerKind.GRANT, this.firsts[i], this.counts[i], member);
  }

  /** Writes the oldest grant up to `through` into the token, unless that has an older one. */
  entrust(token: OrfToken, through: number): void {
    this.prune();
    const first = this.firsts[this.head]!;
    if (this.head === this.tail || before(through, first)) return;
    if (token.grantee !== 0 && before(token.grantFirst, first)) return;
    token.grantee = this.members[this.head]!;
    token.grantFirst = first;
    token.grantCount = this.counts[this.head]!;
  }

  private prune(): void {
    const { aru } = this.ring.order;
    while (this.head !== this.tail && notAfter(this.firsts[this.head]! + this.counts[this.head]! - 1, aru))
      this.head = following(this.head);
  }
}

function following(index: number): number {
  return (index + 1) % CAPACITY;
}
