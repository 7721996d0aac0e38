import { invariant } from '../../../../base/invariant.js';
import type { ClaimRecord } from '../../protocol/locks.proto.js';
import { BySession } from '../by-session.js';

/** The evidence that a lost holder has stopped. The weaker it is, the longer the next holder waits. */
export const Loss = {
  NONE: 0,
  /** The holder may not know. */
  UNREACHABLE: 1,
  /** Its daemon has told it. */
  NOTIFIED: 2,
  /** It has exited, or has aborted its signal. */
  ACKNOWLEDGED: 3,
} as const;

/** One request for a lock: the holder if it has a token, otherwise a waiter. */
export type Claim = { -readonly [Field in keyof ClaimRecord]: ClaimRecord[Field] };

export interface Lock {
  holder: Claim;
  /** In order of arrival. */
  readonly waiters: Set<Claim>;
}

/** The claims that have changed between one view of the table and the next, as they were before. */
interface Undo {
  readonly before: WeakMap<Claim, Claim>;
  isUsed?: true;
  next?: Undo;
}

/** The replicated state of all locks. A lock exists only while it has a holder. */
export class LockTable {
  readonly locks = new Map<string, Lock>();
  readonly claims = new BySession<Claim>();
  /** In order of arrival, so a holder precedes its waiters. */
  private readonly all = new Set<Claim>();
  private undo: Undo = { before: new WeakMap() };

  /** The number of claims. */
  get size(): number {
    return this.all.size;
  }

  /** The claim becomes the holder of a free lock, or else the last waiter. */
  add(claim: Claim): void {
    const lock = this.locks.get(claim.name);
    if (lock === undefined) this.locks.set(claim.name, { holder: claim, waiters: new Set() });
    else lock.waiters.add(claim);
    this.claims.set(claim.session, claim.id, claim);
    this.all.add(claim);
  }

  /** Returns the waiter that has become the holder, if there is one. */
  remove(claim: Claim): Claim | undefined {
    invariant(this.claims.get(claim.session, claim.id) === claim, 'a claim is removed once', claim.id);
    this.claims.delete(claim.session, claim.id);
    this.all.delete(claim);
    const lock = this.locks.get(claim.name)!;
    if (lock.waiters.delete(claim)) return undefined;
    invariant(lock.holder === claim, 'only its holder passes a lock on', claim.token, lock.holder.token);
    invariant(claim.token > 0, 'a holder has a fencing token');
    const [next] = lock.waiters;
    if (next === undefined) {
      this.locks.delete(claim.name);
      return undefined;
    }
    invariant(next.token === 0, 'a lock has one holder', claim.token, next.token);
    lock.waiters.delete(next);
    return (lock.holder = next);
  }

  /** Call it before a field of a claim changes. */
  changing(claim: Claim): void {
    this.undo.isUsed = true;
    if (!this.undo.before.has(claim)) this.undo.before.set(claim, { ...claim });
  }

  /** All claims as they are now, in an order from which `add` rebuilds the table. Each is valid until the table changes again. */
  view(): Iterable<Readonly<Claim>> {
    if (this.undo.isUsed) this.undo = this.undo.next = { before: new WeakMap() };
    return asBefore([...this.all], this.undo);
  }
}

function* asBefore(claims: readonly Claim[], first: Undo): Iterable<Claim> {
  for (const claim of claims) {
    let undo: Undo | undefined = first;
    while (undo !== undefined && !undo.before.has(claim)) undo = undo.next;
    yield undo?.before.get(claim) ?? claim;
  }
}
