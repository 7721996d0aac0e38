import { typeName } from '../../../base/bytes.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { LockOperations, MAX_LOCK_DELAY_MS } from '../protocol/locks.js';
import type { Party } from '../protocol/locks.proto.js';
import { decodeValue, encodeValue, invalid, type Value } from '../protocol/values.js';
import { closedError } from '../../../client/session/errors.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { callersOf, currentFunction } from './callers.js';
import { Claims, type Claim, type ClaimRequest } from './claims.js';
import { WAIT_OPTIONS, checkName, checkOptions, type WaitOptions } from './options.js';
import type { Shutdown } from './shutdown.js';
import { untilStopped } from './until-stopped.js';

export interface LockOptions {
  /** Ends the wait with the signal's reason. Once the lock is held, it aborts the holder's `signal` instead. */
  readonly signal?: AbortSignal | undefined;
  /** The longest wait, after which the call rejects with TIMEOUT. With 0 it rejects if the lock is held. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  /** The extra time for which the next holder waits if this one loses the lock or exits without releasing it. Default: 0. */
  readonly lockDelayMs?: number | undefined;
  /** A value that `leader(name)` returns with the holder, such as its address; up to 1 KiB. */
  readonly value?: Value | undefined;
}

/** The argument of a holder's or a leader's work. */
export interface Hold {
  /** The fencing token: larger than that of any earlier holder. */
  readonly token: number;
  /** Aborts before another holder starts, unless this process is paused. */
  readonly signal: AbortSignal;
}

export interface Lock extends Hold, AsyncDisposable {
  /** Aborts `signal` and releases the lock. It never rejects, and calling it again is harmless. */
  release(): Promise<void>;
}

export type Work<T> = (hold: Hold) => T | PromiseLike<T>;
export type WorkArguments<T> = [work: Work<T>] | [options: LockOptions | undefined, work: Work<T>];

/** A program that holds a lock or waits for it. */
export interface Candidate {
  readonly nodeId: number;
  readonly pid: number;
  /** The option `name` of `connect`; by default the name of the program's file. */
  readonly program: string;
  readonly value?: Value;
}

export interface Leader extends Candidate {
  readonly token: number;
}

export interface LockStatus {
  readonly name: string;
  readonly holder: Leader;
  /** The holder has lost the lock, which passes on as soon as the holder must have stopped. */
  readonly lost: boolean;
  /** In the order in which they will get the lock. */
  readonly waiters: readonly Candidate[];
}

/** Await it for the present leader, or undefined if there is none. */
export interface Election extends PromiseLike<Leader | undefined> {
  /** The present leader, or undefined if there is none. */
  get(options?: WaitOptions): Promise<Leader | undefined>;
  /** Yields the present leader, and then each change. A slow reader gets the latest. */
  watch(options?: Pick<WaitOptions, 'signal'>): AsyncIterableIterator<Leader | undefined> & AsyncDisposable;
}

const LOCK_OPTIONS = { ...WAIT_OPTIONS, lockDelayMs: 'count', value: 'any' } as const;
const NO_VALUE = new Uint8Array(0);

/** @internal The calls of `Cluster` for locks and elections. */
export class Locks {
  private readonly claims: Claims;
  /** Identifies `run` among the functions that await `close`. */
  private runner: string | undefined;

  constructor(
    private readonly link: SessionClient,
    private readonly shutdown: Shutdown,
  ) {
    this.claims = new Claims(link);
    shutdown.keepLocks = () => this.claims.keep();
    shutdown.onPhase(() => {
      if (shutdown.phase === 'jobs') return this.claims.interrupt('lead');
      this.claims.interrupt('withLock');
      this.claims.interrupt('lock');
    });
  }

  async lock(name: string, options: LockOptions | undefined): Promise<Lock> {
    const claim = await this.acquire(requestOf('lock', name, options));
    let end: (() => void) | undefined;
    const release = (): Promise<void> => this.claims.release(claim).finally(() => end?.());
    const enterScope = (): typeof release => {
      // The function with the declaration is the second caller if a compiler has replaced that with a helper.
      if (!claim.controller.signal.aborted) end ??= this.shutdown.begin('scope', ...callersOf(enterScope, 3).slice(1));
      return release;
    };
    // `await using` reads this at its declaration. Without that, the program may never release the lock. The property is not
    // enumerable, because a spread would read it too.
    const get = (): typeof release => enterScope();
    return Object.defineProperty({ ...holdOf(claim), release }, Symbol.asyncDispose, { get }) as Lock;
  }

  async withLock<T>(name: string, args: WorkArguments<T>): Promise<T> {
    const [request, work] = parse('withLock', name, args);
    const claim = await this.acquire(request);
    const result = await this.run(claim, work);
    if (claim.loss !== undefined) throw claim.loss;
    return result as T;
  }

  async lead<T>(name: string, args: WorkArguments<T>): Promise<T | undefined> {
    const [request, work] = parse('lead', name, args);
    if (this.shutdown.hasBegun) throw closedError();
    do {
      let claim: Claim;
      try {
        claim = await this.claims.acquire(request);
      } catch (thrown) {
        if (this.shutdown.hasBegun) return undefined;
        throw thrown;
      }
      let result: T | undefined;
      try {
        result = await this.run(claim, work);
      } catch (thrown) {
        // `close` ends the leader's own calls and locks with these errors.
        const isClosing = thrown instanceof ClusterError && (thrown.code === 'CLOSED' || thrown.code === 'LOCK_LOST');
        if (!isClosing || !this.shutdown.hasBegun) throw thrown;
      }
      if (claim.loss === undefined) return result;
    } while (!this.shutdown.hasBegun);
    return undefined;
  }

  election(name: string): Election {
    const { link } = this;
    const get = async (options?: WaitOptions): Promise<Leader | undefined> => {
      checkName('the name of an election', name);
      checkOptions('leader', options, WAIT_OPTIONS);
      const { holder } = await link.call(LockOperations.holder, { name, token: 0 }, options);
      return holder && leaderOf(holder);
    };
    const watch: Election['watch'] = (options) => {
      checkName('the name of an election', name);
      checkOptions('watch', options, { signal: 'signal' });
      return untilStopped(link, options?.signal, async function* (signal) {
        const forever = { signal, timeoutMs: Infinity };
        for (let leader = await get(forever); ;) {
          const token = leader?.token ?? 0;
          yield leader;
          // The node may be behind the one that gave the last answer, so only a read says who leads.
          do {
            await link.call(LockOperations.nextHolder, { name, token }, forever);
            leader = await get(forever);
          } while ((leader?.token ?? 0) === token);
        }
      });
    };
    return { get, watch, then: (resolved, rejected) => get().then(resolved, rejected) };
  }

  async list(options: (WaitOptions & { readonly prefix?: string | undefined }) | undefined): Promise<LockStatus[]> {
    checkOptions('locks', options, { ...WAIT_OPTIONS, prefix: 'string' });
    const { prefix = '', ...wait } = options ?? {};
    const { locks } = await this.link.call(LockOperations.list, { prefix }, wait);
    return locks
      .map(({ name, holder, lost, waiters }) => ({
        name,
        holder: leaderOf(holder!),
        lost,
        waiters: waiters.map(candidateOf),
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  private acquire(request: ClaimRequest): Promise<Claim> {
    if (this.shutdown.phase === 'holders') throw closedError();
    return this.claims.acquire(request);
  }

  /** Runs the work and releases the lock. After a loss, the work's AbortError is the expected way to stop. */
  private async run<T>(claim: Claim, work: Work<T>): Promise<T | undefined> {
    const end = this.shutdown.begin('holder', (this.runner ??= currentFunction()));
    try {
      // The lock can be lost in the same batch of events that granted it.
      return claim.loss === undefined ? await work(holdOf(claim)) : undefined;
    } catch (thrown) {
      const isAbort = thrown === claim.loss || (thrown as Error | undefined)?.name === 'AbortError';
      if (claim.loss === undefined || !isAbort) throw thrown;
      return undefined;
    } finally {
      await this.claims.release(claim);
      end();
    }
  }
}

function parse<T>(call: ClaimRequest['call'], name: string, args: WorkArguments<T>): [ClaimRequest, Work<T>] {
  const [options, work] = args.length < 2 ? [undefined, args[0]] : args;
  if (typeof work !== 'function') {
    throw invalid(`the last argument of ${call} must be the function to run, not ${typeName(work)}`);
  }
  return [requestOf(call, name, options as LockOptions | undefined), work];
}

function requestOf(call: ClaimRequest['call'], name: string, options: LockOptions | undefined): ClaimRequest {
  checkName(call === 'lead' ? 'the name of an election' : 'the name of a lock', name);
  checkOptions(call, options, LOCK_OPTIONS);
  const { signal, timeoutMs = Infinity, lockDelayMs = 0, value } = options ?? {};
  if (lockDelayMs > MAX_LOCK_DELAY_MS) {
    throw invalid(`the option lockDelayMs of ${call} may be ${MAX_LOCK_DELAY_MS} (an hour) at most`);
  }
  return { call, name, signal, timeoutMs, lockDelayMs, value: value === undefined ? NO_VALUE : encodeValue(value) };
}

function holdOf({ token, controller }: Claim): Hold {
  return { token, signal: controller.signal };
}

function candidateOf({ node, pid, program, value }: Party): Candidate {
  return { nodeId: node, pid, program, ...(value.length > 0 && { value: decodeValue(value) }) };
}

function leaderOf(party: Party): Leader {
  return { ...candidateOf(party), token: party.token };
}
