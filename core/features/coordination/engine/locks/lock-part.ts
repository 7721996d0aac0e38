import { first } from '../../../../base/first.js';
import { invariant } from '../../../../base/invariant.js';
import type { RingContact } from '../../../../base/ring.js';
import type { Steps } from '../../../../base/turns.js';
import { ringExtension } from '../../../../host/contract/service-ring.js';
import { LockNotices, LockOperations, MAX_CLAIMS, MAX_LEADER_VALUE_BYTES } from '../../protocol/locks.js';
import {
  ClaimRecord,
  type Acquire,
  type FindHolder,
  type FoundHolder,
  type Grant,
  type LockEntry,
  type LockList,
  type Party,
  type Release,
  type Renewal,
} from '../../protocol/locks.proto.js';
import { encodeEach } from '../../../../replication/records.js';
import { LATER } from '../../../../replication/replicated-engine.js';
import type {
  DetachCause,
  OpenCall,
  Part,
  PartHost,
  Session,
  ReplyParts,
} from '../../../../replication/sessions/part.js';
import { invalid, limitExceeded } from '../../protocol/values.js';
import { DueTimers } from '../due-timers.js';
import { checkName } from '../names.js';
import { stoppedAt } from './lease-times.js';
import { LockTable, Loss, type Claim } from './lock-table.js';

const LIST_PART_CLAIMS = 256;

const LOSS_OF: Record<DetachCause, number> = {
  exited: Loss.ACKNOWLEDGED,
  disconnected: Loss.NOTIFIED,
  unreachable: Loss.UNREACHABLE,
};

/** Locks and elections. A claim belongs to one attachment of a session. A holder that is detached keeps the lock until it must have stopped. */
export class LockPart implements Part<LockTable> {
  readonly id = 2;
  readonly name = 'locks';
  private readonly contact: RingContact;
  private readonly timers: DueTimers;
  /** When this node applied the loss of each lost holder. */
  private readonly lostAt = new Map<Claim, number>();
  /** This node's clients that wait for the next holder, by name, with the token that they know. */
  private readonly watchers = new Map<string, Map<OpenCall<FoundHolder>, number>>();

  constructor(readonly host: PartHost<LockTable>) {
    this.contact = ringExtension(host.context.ring, 'contact');
    this.timers = new DueTimers(host, (due) =>
      host.command(LockOperations.expire, { locks: due.map(([name, token]) => ({ name, token })) }),
    );
    host.serveChange(LockOperations.acquire, (request, { session }) => this.acquire(request, session));
    host.serveChange(LockOperations.release, (request, { session }) => this.release(request, session));
    host.serveChange(LockOperations.setLease, ({ leaseMs }, { session }) => {
      host.inSteps!(
        this.eachClaim(session, (claim) => {
          host.state.changing(claim);
          if (claim.loss === Loss.NONE) claim.leaseMs = leaseMs;
        }),
      );
      return {};
    });
    host.serveCommand(LockOperations.expire, ({ locks }) => {
      for (const { name, token } of locks) {
        const holder = host.state.locks.get(name)?.holder;
        if (holder?.token === token && holder.loss !== Loss.NONE) this.remove(holder);
      }
    });
    // A holder must not lose its lease behind other clients' reads.
    host.serveUrgentQuery!(LockOperations.renew, () => this.renew(), { usesState: true, renewsLease: true });
    host.serveRead(LockOperations.holder, ({ name }) => this.holderOf(name));
    host.serveQuery(LockOperations.nextHolder, (request, call) => this.watch(request, call));
    host.serveRead(LockOperations.list, ({ prefix }, call) => {
      call.replyInSteps!(listOf(host.state.view(), prefix));
      return LATER;
    });
  }

  stage(): LockTable {
    return new LockTable();
  }

  snapshot(state: LockTable): Iterable<Uint8Array> {
    return encodeEach(state.view(), ClaimRecord.encode);
  }

  load(stage: LockTable, record: Uint8Array): void {
    stage.add(ClaimRecord.decode(record));
  }

  /** A client aborts its signals before it attaches again. */
  attached(session: Session): void {
    this.host.inSteps!(this.eachClaim(session, (claim) => this.lose(claim, Loss.ACKNOWLEDGED)));
  }

  detached(session: Session, cause: DetachCause): void {
    // The waiters go first, so that none of them inherits a lock.
    this.host.inSteps!(this.eachClaim(session, (claim) => claim.token === 0 && this.remove(claim)));
    this.host.inSteps!(this.eachClaim(session, (claim) => this.lose(claim, LOSS_OF[cause])));
  }

  replaced(): void {
    this.timers.reset();
    this.lostAt.clear();
    for (const { holder } of this.host.state.locks.values()) if (holder.loss !== Loss.NONE) this.noteLoss(holder);
    for (const name of this.watchers.keys()) this.answerWatchers(name);
  }

  statusChanged(): void {
    if (!this.host.available) return;
    for (const claim of this.lostAt.keys()) this.schedule(claim);
    for (const name of this.watchers.keys()) this.answerWatchers(name);
  }

  dump(maxEntries: number): unknown {
    const { locks, size } = this.host.state;
    const entries = first(locks, maxEntries).map(([name, { holder, waiters }]) => {
      const { node, pid, program, token } = partyOf(holder);
      return { name, node, pid, program, token, lost: holder.loss !== Loss.NONE, waiters: waiters.size };
    });
    return { held: locks.size, waiters: size - locks.size, entries };
  }

  private *eachClaim(session: Session, change: (claim: Claim) => void): Steps {
    for (const claim of yield* this.host.state.claims.of(session.id)) {
      change(claim);
      yield;
    }
  }

  private acquire({ name, id, wait, leaseMs, lockDelayMs, value }: Acquire, session: Session): Grant {
    const { state } = this.host;
    checkName(name, 'a lock');
    if (state.claims.get(session.id, id) !== undefined) {
      throw invalid(`this client already has a lock request with the id ${id}`);
    }
    if (value.length - 1 > MAX_LEADER_VALUE_BYTES) {
      const text = `the value of a leader has ${value.length - 1} bytes, and the limit is ${MAX_LEADER_VALUE_BYTES}: keep it in the map`;
      throw limitExceeded(text);
    }
    const isFree = !state.locks.has(name);
    if (!isFree && !wait) return { id, token: 0 };
    if (state.size >= MAX_CLAIMS) {
      const text = `all locks together have reached the limit of ${MAX_CLAIMS} holders and waiters: see "chorale lock --list"`;
      throw limitExceeded(text);
    }
    const { node, satellite, pid, program } = session;
    const token = isFree ? this.host.nextRevision() : 0;
    const owner = { session: session.id, node, satellite, pid, program };
    state.add({ name, id, ...owner, leaseMs, lockDelayMs, token, loss: Loss.NONE, value: value.slice() });
    if (isFree) this.answerWatchers(name);
    return { id, token };
  }

  private release({ id, lost }: Release, session: Session): Record<string, never> {
    const claim = this.host.state.claims.get(session.id, id);
    if (claim === undefined) return {};
    if (lost && claim.token !== 0) this.lose(claim, Loss.ACKNOWLEDGED);
    else this.remove(claim);
    return {};
  }

  private lose(claim: Claim, loss: number): void {
    if (loss <= claim.loss) return;
    if (loss === Loss.ACKNOWLEDGED && claim.lockDelayMs === 0) return this.remove(claim);
    this.host.state.changing(claim);
    claim.loss = loss;
    this.noteLoss(claim);
    this.answerWatchers(claim.name);
  }

  private noteLoss(claim: Claim): void {
    this.lostAt.set(claim, this.host.clock.now());
    this.schedule(claim);
  }

  private schedule(claim: Claim): void {
    const { clock, nodeId } = this.host;
    const at = stoppedAt(claim, this.lostAt.get(claim)!, nodeId, this.contact);
    this.timers.start(claim.name, at - clock.now(), claim.token);
  }

  private remove(claim: Claim): void {
    const { host } = this;
    if (this.lostAt.delete(claim)) this.timers.stop(claim.name);
    const next = host.state.remove(claim);
    if (next !== undefined) {
      host.state.changing(next);
      next.token = host.nextRevision();
      invariant(next.token > claim.token, 'fencing tokens rise', next.token, claim.token);
      invariant(host.session(next.session)?.isAttached === true, 'a lock goes to an attached session', next.token);
      host.notify(host.session(next.session)!, LockNotices.granted, { id: next.id, token: next.token });
    }
    if (claim.token !== 0) this.answerWatchers(claim.name);
  }

  private renew(): Renewal {
    const { host } = this;
    const { confirmedAt, lengthMs: leaseMs } = host.lease!;
    if (!host.available || confirmedAt === -Infinity) return { leaseMs };
    return { leaseMs, ageMs: Math.ceil(host.clock.now() - confirmedAt) };
  }

  private holderOf(name: string): FoundHolder {
    const holder = this.host.state.locks.get(name)?.holder;
    return holder?.loss === Loss.NONE ? { holder: partyOf(holder) } : {};
  }

  private watch({ name, token }: FindHolder, call: OpenCall<FoundHolder>): typeof LATER {
    const calls = this.watchers.get(name) ?? new Map<OpenCall<FoundHolder>, number>();
    this.watchers.set(name, calls.set(call, token));
    call.onCancel = () => {
      if (calls.delete(call) && calls.size === 0) this.watchers.delete(name);
    };
    this.answerWatchers(name);
    return LATER;
  }

  private answerWatchers(name: string): void {
    const calls = this.watchers.get(name);
    // A node that is catching up would report past holders.
    if (calls === undefined || !this.host.available) return;
    const found = this.holderOf(name);
    for (const [call, token] of calls) {
      if (token === (found.holder?.token ?? 0)) continue;
      calls.delete(call);
      call.reply(found);
    }
    if (calls.size === 0) this.watchers.delete(name);
  }
}

function* listOf(claims: Iterable<Claim>, prefix: string): ReplyParts<LockList> {
  const byName = new Map<string, LockEntry>();
  let count = 0;
  for (const claim of claims) {
    const { name, loss, token } = claim;
    if (token === 0) byName.get(name)?.waiters.push(partyOf(claim));
    else if (name.startsWith(prefix))
      byName.set(name, { name, holder: partyOf(claim), lost: loss !== Loss.NONE, waiters: [] });
    if (++count % LIST_PART_CLAIMS === 0) yield;
  }
  const locks = [...byName.values()];
  for (let at = 0; at < locks.length; at += LIST_PART_CLAIMS) yield { locks: locks.slice(at, at + LIST_PART_CLAIMS) };
}

function partyOf({ node, satellite, pid, program, token, value }: Claim): Party {
  return { node: satellite || node, pid, program, token, value };
}
