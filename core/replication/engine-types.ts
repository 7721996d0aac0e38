import type { RingId } from '../base/ring.js';
import type { NoPromise } from '../base/synchronous.js';
import { SaError, SaErrorCode } from '../client/protocol/ais/error.js';
import type { OwnerId } from './owner.js';
import type { LATER } from './replicated-engine.js';
import type { Participant } from './state-transfer.js';
import type { LogLimits } from './storage/durable-log.js';

/** Identifies one call of one client. It is plain data, so that it can be part of the replicated state. */
export interface ReplyTo {
  readonly owner: OwnerId;
  readonly call: number;
}

/** The context of an ordered operation, the same on every node. */
export interface OrderedContext extends ReplyTo {
  /** The node the client is connected to. */
  readonly node: number;
  /** The send time on that node's clock, in nanoseconds since 1970. */
  readonly time: bigint;
  /** The number of this message: the same on all nodes, and higher than any before. */
  readonly sequence: number;
  /** The same number. In a durable engine it never goes back, not even after a restart of all nodes. */
  readonly revision: number;
}

/**
 * What a handler returns: `LATER`, or the reply. The compiler widens `R` to fit the handler, which allows a readonly array or
 * `undefined` for example. The reply must still have the required fields of the codec's type, `Declared`.
 */
export type HandlerResult<R, Declared, Then> =
  | typeof LATER
  | NoPromise<R & NoInfer<{ readonly [Field in keyof Declared]: unknown } | NonObject>, Then>;

// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- the result of a handler that returns nothing
type NonObject = void | undefined | null | boolean | number | bigint | string;

/** The result of a synchronization. Except for `replaced`, it is the same on every node. */
export interface Activation {
  readonly ringId: RingId;
  /** The members that have the service, by node id, ascending. */
  readonly participants: ReadonlyMap<number, Participant>;
  /** The state was merged from those of several branches. */
  readonly merged: boolean;
  /** This node's state was replaced, so anything derived from it locally must be rebuilt. */
  readonly replaced: boolean;
  /** In a durable engine: the revision at which the epoch begins. */
  readonly revision?: number;
  /** In a durable engine, after a restore or an accepted loss: the time in microseconds, which is above all lost revisions. Else 0. */
  readonly minRevision?: number;
  /** In a durable engine: the nodes whose disks decide about a commit, including absent ones. */
  readonly voters?: readonly number[];
  /** @internal In a durable engine: the voters, and the other nodes of the nodelist. */
  readonly listed?: readonly number[];
}

export interface EngineIdentity {
  readonly id: number;
  readonly name: string;
  /** From the `service` that `chorale proto` generates. It lets `chorale service call` reach the engine. */
  readonly schema?: object;
  /** Start order, lowest first. The default is 10. */
  readonly priority?: number;
  /** The required value of `ver` in the configuration. The default is 0. */
  readonly version?: number;
  /**
   * The newest generation of the service's rules that this engine knows. Increment it whenever a release changes the effect of an
   * operation or a merge on the state. The default is 0. See the engine's `generation`.
   */
  readonly generation?: number;
  /**
   * If false, the state is always transferred within synchronization, and every service of the ring waits for it. By default a large
   * state is transferred afterwards, and only this service waits.
   */
  readonly catchUp?: boolean;
  /**
   * For a state in memory. By default, requests and replies wait while the node has no quorum. `'configured'` follows
   * `ais.require_quorum`, as CKPT, EVT, LCK and MSG do. With either, a node that was left out and has changed nothing takes the
   * others' state without a `merge`. With `false` every partition serves.
   */
  readonly requireQuorum?: boolean | 'configured';
  /** @internal The default of `safe` for the engine's operations. */
  readonly safe?: boolean;
  /** @internal The last holder stores the state in memory at a planned stop or an unload. It needs `requireQuorum`. */
  readonly isStored?: boolean;
  /**
   * The state is kept on disk, and a change takes effect when a majority of the nodes has stored it. Only one side of a partition can
   * change it, so `merge` is never called. `DurableEngine` sets this option.
   */
  readonly durable?: boolean;
  /** For a durable engine: when its log is compacted. Tests use small values. */
  readonly logLimits?: Partial<LogLimits>;
}

/** A SaAisErrorT and a readable cause. */
export interface Refusal {
  readonly code: number;
  readonly cause: string;
}

/** Converts a handler's exception into a refusal. Any other exception is a bug and is rethrown. */
export function refusalOf(thrown: unknown): Refusal {
  if (thrown instanceof SaError) return { code: thrown.code, cause: thrown.advice };
  if (thrown instanceof Error && thrown.name === 'MalformedMessage') {
    const cause = `the service cannot read the request (${thrown.message}); match library and daemon`;
    return { code: SaErrorCode.ERR_INVALID_PARAM, cause };
  }
  throw thrown;
}
