import { BELOW_WRAP, nextNumber } from 'chorale/sdk/internal';

/** Replies to writes that wait until a later safe message of this node shows that every replica has the write. */
export class HeldReplies {
  private readonly replies = new Map<number, () => void>();
  private last = BELOW_WRAP;

  /** @param confirm multicasts the safe message whose delivery calls `release` */
  constructor(private readonly confirm: (number: number) => void) {}

  hold(reply: () => void): void {
    this.last = nextNumber(this.last, this.replies);
    this.replies.set(this.last, reply);
    this.confirm(this.last);
  }

  release(number: number): void {
    this.replies.get(number)?.();
    this.replies.delete(number);
  }
}
