import { invariant } from '../../../base/invariant.js';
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
export type Claim = Readonly<Omit<ClaimRecord, Changing>> & Record<Changing, number>;
type Changing = 'token' | 'loss' | 'leaseMs';

export interface Lock {
  holder: Claim;
  /** In order of arrival. */
  readonly waiters: Set<Claim>;
}

/** The replicated state of all locks. A lock exists only while it has a holder. */
export class LockTable {
  readonly locks = new Map<string, Lock>();
  readonly claims = new BySession<Claim>();
  /** The number of claims. */
  size = 0;

  /** The claim becomes the holder of a free lock, or else the last waiter. */
  add(claim: Claim): void {
    const lock = this.locks.get(claim.name);
    if (lock === undefined) this.locks.set(claim.name, { holder: claim, waiters: new Set() });
    else lock.waiters.add(claim);
    this.claims.set(claim.session, claim.id, claim);
    this.size++;
  }

  /** Returns the waiter that has become the holder, if there is one. */
  remove(claim: Claim): Claim | undefined {
    invariant(this.claims.get(claim.session, claim.id) === claim, 'a claim is removed once', claim.id);
    this.claims.delete(claim.session, claim.id);
    this.size--;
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

  /** All claims as they are now, in an order from which `add` rebuilds the table. Only the fields that can change are copied at once. */
  copy(): Iterable<Claim> {
    const claims: Claim[] = [];
    const fields = new Float64Array(3 * this.size);
    const add = (claim: Claim): void => {
      const at = 3 * (claims.push(claim) - 1);
      fields[at] = claim.token;
      fields[at + 1] = claim.loss;
      fields[at + 2] = claim.leaseMs;
    };
    this.locks.forEach(({ holder, waiters }) => {
      add(holder);
      waiters.forEach(add);
    });
    return copiesOf(claims, fields);
  }
}

function* copiesOf(claims: readonly Claim[], fields: Float64Array): Iterable<Claim> {
  let at = 0;
  for (const claim of claims) yield { ...claim, token: fields[at++]!, loss: fields[at++]!, leaseMs: fields[at++]! };
}
