import type { Timer } from '../../../base/clock.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { LockNotices, LockOperations } from '../protocol/locks.js';
import type { Grant } from '../protocol/locks.proto.js';
import { closedError } from '../../../client/session/errors.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { HolderLease } from './holder-lease.js';

export interface ClaimRequest {
  readonly call: 'lead' | 'withLock' | 'lock';
  readonly name: string;
  readonly timeoutMs: number;
  readonly lockDelayMs: number;
  readonly value: Uint8Array;
  readonly signal: AbortSignal | undefined;
}

/** These calls must reach the cluster, unless the attachment ends and releases everything. */
const UNTIL_DETACHED = { timeoutMs: Infinity, perAttachment: true } as const;

/** One request for a lock, from the wait to the release. */
export class Claim {
  /** Its id in the present attachment; 0 while it has not been sent. */
  id = 0;
  token = 0;
  isHeld = false;
  /** The cluster has answered the request, so only another holder can be in the way. */
  isAnswered = false;
  /** Why the lock was lost. */
  loss: ClusterError | undefined;
  /** Its signal is the holder's. Before that, it withdraws the request that has not been sent yet. */
  readonly controller = new AbortController();
  readonly cleanups: (() => void)[] = [];

  constructor(
    readonly request: ClaimRequest,
    readonly resolve: (claim: Claim) => void,
    readonly reject: (reason: unknown) => void,
  ) {}
}

/** The lock requests of one client. Waiters queue again after a reconnect; holders lose their locks. */
export class Claims {
  /** In the order of the program's calls. */
  private readonly all = new Set<Claim>();
  private readonly sent = new Map<number, Claim>();
  private readonly unsent = new Set<Claim>();
  /** Granted by the cluster, and waiting for a fresh lease. */
  private readonly granted = new Set<Claim>();
  private readonly held = new Set<Claim>();
  /** Held when the client was closed, and not released yet. */
  private readonly kept = new Set<Claim>();
  private readonly lease: HolderLease;
  private lastId = 0;

  constructor(private readonly link: SessionClient) {
    this.lease = new HolderLease(link, {
      renewed: () => this.advance(),
      isWaiting: () => this.granted.size > 0,
      expired: () => {
        for (const claim of [...this.held]) this.lose(claim, 'the node has not confirmed in time that it is quorate');
      },
      failed: (error) => {
        for (const claim of [...this.unsent]) this.fail(claim, error);
      },
    });
    link.onNotice(LockNotices.granted, (grant) => this.onGrant(grant));
    link.on('detached', (reason) => this.detached(reason));
    link.on('closed', () => {
      for (const claim of [...this.all]) this.fail(claim, closedError());
    });
  }

  /** Resolves when the lock is held. */
  acquire(request: ClaimRequest): Promise<Claim> {
    return new Promise((resolve, reject) => {
      const { link } = this;
      const { signal } = request;
      if (link.isClosed) throw closedError();
      signal?.throwIfAborted();
      const claim = new Claim(request, resolve, reject);
      claim.cleanups.push(link.keepAlive());
      if (signal !== undefined) {
        const aborted = (): void =>
          claim.isHeld ? claim.controller.abort(signal.reason) : this.fail(claim, signal.reason);
        signal.addEventListener('abort', aborted);
        claim.cleanups.push(() => signal.removeEventListener('abort', aborted));
      }
      // A request that does not wait for the lock still waits for the cluster's answer.
      const timeoutMs = request.timeoutMs || link.timeoutMs;
      if (timeoutMs < Infinity) {
        const timer = link.clock.timer(() => claim.isHeld || this.timedOut(claim, timeoutMs));
        timer.start(timeoutMs);
        claim.cleanups.push(() => timer.stop());
      }
      this.all.add(claim);
      this.unsent.add(claim);
      // The renewal overtakes the request, so a free lock needs no further round trip.
      if (!this.lease.isFresh) this.lease.renew();
      this.advance();
    });
  }

  /** Resolves when the cluster has released the lock, or cannot be reached. The release is then still sent, or the lock is lost. */
  async release(claim: Claim): Promise<void> {
    const isKept = this.kept.delete(claim);
    if (isKept && this.kept.size === 0) return this.link.close().catch(() => undefined);
    if (!isKept && !this.all.has(claim)) return;
    const released = isKept ? this.sendRelease(claim, false) : this.end(claim, claim.loss !== undefined);
    claim.controller.abort(RELEASED);
    let timer: Timer | undefined;
    await new Promise<void>((resolve) => {
      void released.then(resolve);
      (timer = this.link.clock.timer(resolve)).start(this.lease.requestedMs);
    });
    timer!.stop();
  }

  /** The client is closing: withdraws the requests of this call, and tells its holders to stop. They keep their locks until they have. */
  interrupt(call: ClaimRequest['call']): void {
    for (const claim of [...this.all]) {
      if (claim.request.call !== call) continue;
      if (!claim.isHeld) this.fail(claim, closedError());
      else if (call !== 'lock') claim.controller.abort((claim.loss = lossOf(claim, 'the client was closed')));
      else claim.controller.abort(closedError());
    }
  }

  /**
   * The client is about to be closed. Nothing tells when the work under a lock from `lock` ends, so the session must keep those locks
   * until their release. Returns whether there are any, and then gives up all others.
   */
  keep(): boolean {
    const kept = [...this.held].filter(({ request }) => request.call === 'lock');
    // A listener of a signal may call `close` again.
    if (kept.length === 0) return this.kept.size > 0;
    for (const claim of kept) {
      this.forget(claim);
      this.kept.add(claim);
    }
    for (const claim of [...this.held]) this.lose(claim, 'the client was closed');
    for (const claim of [...this.all]) this.fail(claim, closedError());
    for (const { controller } of kept) controller.abort(closedError());
    return true;
  }

  /** Sends the requests and starts the holders that have waited for the lease. */
  private advance(): void {
    const { lease } = this;
    if (lease.requestedMs > 0) for (const claim of this.unsent) this.send(claim);
    if (lease.isFresh) {
      for (const claim of this.granted) {
        this.granted.delete(claim);
        this.held.add(claim);
        claim.isHeld = true;
        claim.resolve(claim);
      }
    }
  }

  private send(claim: Claim): void {
    const { name, timeoutMs, lockDelayMs, value } = claim.request;
    const id = (claim.id = ++this.lastId);
    this.unsent.delete(claim);
    this.sent.set(id, claim);
    const request = { name, id, wait: timeoutMs > 0, leaseMs: this.lease.requestedMs, lockDelayMs, value };
    const arrived = (grant: Grant): void => {
      claim.isAnswered = true;
      if (grant.token !== 0) this.onGrant(grant);
      else if (!request.wait && this.sent.delete(id)) this.timedOut(claim, 0);
    };
    this.link
      .call(LockOperations.acquire, request, { ...UNTIL_DETACHED, signal: claim.controller.signal, arrived })
      .catch((error) => {
        if (this.sent.delete(id)) this.fail(claim, error);
      });
  }

  private onGrant({ id, token }: Grant): void {
    const claim = this.sent.get(id);
    if (claim === undefined || claim.token !== 0) return;
    claim.token = token;
    this.granted.add(claim);
    this.lease.keep();
    this.advance();
  }

  private detached(reason: string): void {
    this.sent.clear();
    this.granted.clear();
    this.unsent.clear();
    for (const claim of this.all) {
      if (claim.isHeld) continue;
      claim.id = claim.token = 0;
      claim.isAnswered = false;
      this.unsent.add(claim);
    }
    for (const claim of [...this.held]) this.lose(claim, reason);
    this.lease.stop();
    if (!this.link.isClosed) this.advance();
  }

  private timedOut(claim: Claim, afterMs: number): void {
    const name = JSON.stringify(claim.request.name);
    const { isAvailable, trouble } = this.link;
    if (!isAvailable || (!claim.isAnswered && trouble !== '')) {
      const text = `no lock ${name} after ${afterMs} ms: ${trouble}`;
      return this.fail(claim, new ClusterError('UNAVAILABLE', text));
    }
    const what = afterMs === 0 ? 'is held' : `was not granted within ${afterMs} ms`;
    this.fail(claim, new ClusterError('TIMEOUT', `the lock ${name} ${what}: "chorale lock --list" shows its holder`));
  }

  private fail(claim: Claim, reason: unknown): void {
    if (!this.all.has(claim)) return;
    void this.end(claim, false);
    claim.controller.abort(reason);
    claim.reject(reason);
  }

  private lose(claim: Claim, reason: string): void {
    if (!this.all.has(claim)) return;
    claim.loss ??= lossOf(claim, reason);
    void this.end(claim, true);
    claim.controller.abort(claim.loss);
  }

  /** Forgets the claim. The caller must abort its signal before it returns, because the release is sent right afterwards. */
  private async end(claim: Claim, lost: boolean): Promise<void> {
    this.forget(claim);
    // Without an attachment the request is still in this process.
    if (this.sent.delete(claim.id) && this.link.isAttached) await this.sendRelease(claim, lost);
  }

  private forget(claim: Claim): void {
    for (const set of [this.all, this.unsent, this.granted, this.held]) set.delete(claim);
    for (const cleanup of claim.cleanups) cleanup();
    if (this.held.size + this.granted.size === 0) this.lease.stop();
  }

  private async sendRelease({ id }: Claim, lost: boolean): Promise<void> {
    const options = { ...UNTIL_DETACHED, outlastsClose: true };
    await this.link.call(LockOperations.release, { id, lost }, options).catch(() => undefined);
  }
}

function lossOf({ request }: Claim, reason: string): ClusterError {
  return new ClusterError('LOCK_LOST', `the lock ${JSON.stringify(request.name)} is lost: ${reason}`);
}

/** Shared, because an error's stack trace would cost as much as the rest of a release. */
const RELEASED = new ClusterError('RELEASED', 'the lock has been released');
