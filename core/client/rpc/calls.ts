import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import type { Outcome } from '../ais/library.js';
import { reasonOf } from '../event-stream.js';
import { SaError } from '../protocol/ais/error.js';
import { ClusterError } from '../protocol/cluster-error.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../protocol/client-message.js';
import { REQUEST_HEAD_BYTES, Raw, type Operation } from '../protocol/operations.js';
import type { Rpc } from '../protocol/rpc.js';
import { causeOf, type Link } from './link.js';

type Callable<Q, R> = Pick<Rpc<Q, R>, 'id' | 'kind' | 'request' | 'reply' | 'name' | 'isIdempotent'>;

interface Call {
  readonly operation: Operation<Uint8Array, unknown> & Pick<Rpc<unknown, unknown>, 'name' | 'isIdempotent'>;
  readonly request: Uint8Array;
  readonly settle: (error: Error | undefined, reply?: unknown) => void;
  isUnderWay: boolean;
  /** An earlier attempt may have taken effect. */
  wasLost: boolean;
  /** Why the last attempt has failed. */
  obstacle?: string;
}

export interface CallLimits {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

const BUSY_RETRY_MS = 20;
/** A node gives these without running the handler, so they say nothing about an earlier attempt. */
const NODE_REFUSALS = ['SA_AIS_ERR_NOT_SUPPORTED', 'SA_AIS_ERR_NO_SPACE'];
const MAX_REQUEST_BYTES = MAX_CLIENT_MESSAGE_BYTES - REQUEST_HEAD_BYTES;

/**
 * The calls of a generated client. The invariant: a request is sent again only if no earlier attempt can have taken effect, or if its
 * rpc is idempotent.
 */
export class Calls {
  readonly #open = new Set<Call>();
  /** In the order in which they are to be sent. */
  readonly #unsent = new Set<Call>();
  readonly #pause: Timer;
  #isPaused = false;

  /** @param countChanged is called when `count` leaves or reaches 0 */
  constructor(
    private readonly link: Link,
    private readonly countChanged: () => void,
  ) {
    this.#pause = link.clock.timer(() => this.resume());
  }

  get count(): number {
    return this.#open.size;
  }

  add<Q, R>(rpc: Callable<Q, R>, message: Q, { timeoutMs, signal }: CallLimits): Promise<R> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      // The program may change the message while the call waits.
      const request = encoded(rpc, message);
      const settle: Call['settle'] = (error, reply) => {
        if (!this.#open.delete(call)) return;
        this.#unsent.delete(call);
        timer.stop();
        signal?.removeEventListener('abort', aborted);
        if (error === undefined) resolve(reply as R);
        else reject(error);
        if (this.count === 0) this.countChanged();
      };
      const { id, kind, reply, name, isIdempotent } = rpc;
      const operation = { id, kind, reply, name, isIdempotent, request: Raw };
      const call: Call = { operation, request, settle, isUnderWay: false, wasLost: false };
      const aborted = (): void => settle(reasonOf(signal!));
      const timer = this.link.clock.timer(() => this.#expire(call, timeoutMs));
      if (timeoutMs !== Infinity) timer.start(timeoutMs);
      signal?.addEventListener('abort', aborted);
      this.#open.add(call);
      if (this.count === 1) this.countChanged();
      if (this.#unsent.size > 0 || !this.#send(call)) this.#unsent.add(call);
    });
  }

  /** Sends the calls that wait, after those that `first` adds. */
  resume(first?: () => void): void {
    this.#isPaused = false;
    if (first !== undefined) {
      const waiting = [...this.#unsent];
      this.#unsent.clear();
      first();
      for (const call of waiting) if (this.#open.has(call)) this.#unsent.add(call);
    }
    for (const call of this.#unsent) {
      if (!this.#send(call)) return;
      this.#unsent.delete(call);
    }
  }

  close(): void {
    this.#pause.stop();
    for (const call of this.#open) call.settle(failure(call, 'CLOSED', 'the client was closed'));
  }

  /** Returns false if the call has to wait. */
  #send(call: Call): boolean {
    const { connection } = this.link;
    if (connection === undefined || this.#isPaused) return false;
    call.isUnderWay = true;
    try {
      connection.submit(call.operation, call.request, (outcome) => this.#answered(call, outcome));
      return true;
    } catch (thrown) {
      call.isUnderWay = false;
      if (thrown instanceof SaError && /TRY_AGAIN|LIBRARY/.test(thrown.spec)) {
        call.obstacle = causeOf(thrown);
        this.#wait();
        return false;
      }
      call.settle(failure(call, 'INVALID_ARGUMENT', messageOf(thrown)));
      return true;
    }
  }

  #answered(call: Call, { error, reply }: Outcome<unknown>): void {
    if (!this.#open.has(call)) return;
    call.isUnderWay = false;
    if (error === undefined) return call.settle(undefined, reply);
    // An engine answers ERR_TIMEOUT if it does not know the outcome itself.
    const isLost = error.spec === 'SA_AIS_ERR_LIBRARY' || error.spec === 'SA_AIS_ERR_TIMEOUT';
    call.wasLost ||= isLost;
    call.obstacle = causeOf(error);
    if (isLost ? call.operation.isIdempotent : error.spec === 'SA_AIS_ERR_TRY_AGAIN') {
      this.#unsent.add(call);
      this.#wait();
    } else if (isLost || (call.wasLost && NODE_REFUSALS.includes(error.spec)))
      call.settle(failure(call, 'UNAVAILABLE', call.obstacle));
    else call.settle(new ClusterError(error.spec.slice('SA_AIS_'.length), `${call.operation.name}: ${error.advice}`));
  }

  #wait(): void {
    if (!this.#isPaused) this.#pause.start(BUSY_RETRY_MS);
    this.#isPaused = true;
  }

  #expire(call: Call, timeoutMs: number): void {
    const obstacle = this.link.connection === undefined ? this.link.obstacle : call.obstacle;
    const cause = obstacle ?? 'the node may have no quorum, see "chorale status"';
    call.settle(failure(call, 'UNAVAILABLE', `no reply within ${timeoutMs} ms: ${cause}`));
  }
}

/** The error has `code` only if the call cannot have taken effect. */
function failure({ operation, isUnderWay, wasLost }: Call, code: string, cause: string): ClusterError {
  return isUnderWay || wasLost
    ? new ClusterError('OUTCOME_UNKNOWN', `${operation.name} may have taken effect, or may still do so: ${cause}`)
    : new ClusterError(code, `${operation.name} had no effect: ${cause}`);
}

export function encoded<Q>({ name, request }: Callable<Q, unknown>, message: Q): Uint8Array {
  let bytes: Uint8Array;
  try {
    bytes = request.encode(message);
  } catch (cause) {
    const text = `${name} cannot encode its request: ${messageOf(cause)}; give each field a value of its type`;
    throw new ClusterError('INVALID_ARGUMENT', text, { cause });
  }
  if (bytes.length <= MAX_REQUEST_BYTES) return bytes;
  const text = `the request of ${name} has ${bytes.length} bytes, and the limit is ${MAX_REQUEST_BYTES}: split it`;
  throw new ClusterError('LIMIT_EXCEEDED', text);
}
