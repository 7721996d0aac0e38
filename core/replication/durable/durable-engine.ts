import { synchronous, type Synchronous } from '../../base/synchronous.js';
import type { DurabilityStatus } from '../../host/contract/durability.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { SUBCLASS_HOOKS } from '../../host/contract/service-engine.js';
import { SaError } from '../../client/protocol/ais/error.js';
import { refuseAsyncOperation, type Codec, type Operation } from '../../client/protocol/operations.js';
import type { Exactly } from '../../client/protocol/rpc.js';
import type { EngineIdentity, HandlerResult, ReplyTo } from '../engine-types.js';
import { unwatched } from '../movable-clients.js';
import { LATER, ReplicatedEngine } from '../replicated-engine.js';
import type { SnapshotRecord } from '../snapshot-blocks.js';
import type { Availability } from './availability.js';
import { DURABLE, type DurableMode } from './mode.js';

/**
 * A `ReplicatedEngine` with the option `durable`, and the methods that only this mode has. The handler of an ordered operation runs
 * when a majority has the operation on disk, and again when the log is replayed after a restart. So do `ownersGone`, `activated` and
 * `expired`.
 */
export abstract class DurableEngine<S> extends ReplicatedEngine<S> {
  readonly #mode: DurableMode<S>;

  constructor(context: PluginContext, identity: Omit<EngineIdentity, 'durable'>, initial: S) {
    super(context, { ...identity, durable: true }, initial);
    this.#mode = this[DURABLE]!;
    // The method stays abstract, because existing subclasses would otherwise need the modifier `override`.
    this.ownersGone ??= () => undefined;
    this.#mode.hooks = {
      stableSnapshot: () => synchronous(this.stableSnapshot?.(this.state), 'stableSnapshot'),
      stateReplaced: () => synchronous(this.stateReplaced?.(), 'stateReplaced'),
      availabilityChanged: () => synchronous(this.availabilityChanged?.(), 'availabilityChanged'),
    };
  }

  /**
   * The records of `snapshot`, unaffected by later changes: copy the references before returning, not in the body of a generator.
   * Without this method, the node applies no changes while it reads `snapshot`.
   */
  protected stableSnapshot?(state: S): Iterable<SnapshotRecord<S>>;

  /** A snapshot from the disk or from another member has replaced the state: rebuild whatever is derived from it. */
  protected stateReplaced?(): Synchronous;

  /** `availability` has changed. */
  protected availabilityChanged?(): Synchronous;

  /** @internal */
  override get [SUBCLASS_HOOKS](): readonly string[] {
    return [...super[SUBCLASS_HOOKS], 'stableSnapshot', 'stateReplaced', 'availabilityChanged'];
  }

  protected get availability(): Availability {
    return this.#mode.replica.requests.availability;
  }

  /** @internal */
  protected get durabilityStatus(): DurabilityStatus {
    return this.#mode.replica.status;
  }

  /** False from the start, and from the moment that the service is unavailable, until it serves. A recovery alone does not end it. */
  protected get mayServe(): boolean {
    return this.#mode.replica.requests.mayServe;
  }

  /** False while the disks of too many nodes are full or failing. Reads may still be served. */
  protected get canCommit(): boolean {
    return this.#mode.replica.requests.canCommit;
  }

  /** Serves a linearizable read: `handle` runs on this node only, and sees every change that was answered before, on any node. */
  protected serveRead<Q, R, Declared = unknown, Then = unknown>(
    operation: { readonly reply: Codec<Declared>; readonly isOrdered?: undefined } & Operation<Q, R> &
      Exactly<'reply', R>,
    handle: (request: Q, to: ReplyTo) => HandlerResult<R, Declared, Then>,
  ): void;
  protected serveRead<Q, R>(operation: Operation<Q, R>, handle: (request: Q, to: ReplyTo) => R | typeof LATER): void {
    if (operation.kind !== 'local') throw new Error(`operation ${operation.id} is ordered: use serve`);
    refuseAsyncOperation(operation, handle);
    this.serveLocal(operation, (request, to) => {
      this.afterBarrier(to, () => {
        const reply = synchronous(handle(request, to), 'the handler');
        if (reply !== LATER) this.reply(to, operation, reply);
      });
      return LATER;
    });
  }

  /**
   * For the handler of a local operation, before it has had any effect. Calls `run` when the state has every change that was answered
   * before, or refuses the call. An SaError from `run` also refuses it.
   */
  protected afterBarrier(to: ReplyTo, run: () => void): void {
    this.#mode.read(unwatched(to), run);
  }

  /**
   * Serves an ordered operation that is not logged and needs no quorum. `handle` runs on the members that have the service when the
   * operation is delivered, and must not change the state.
   */
  protected serveVolatile<Q, R, Declared = unknown, Then = unknown>(
    operation: { readonly reply: Codec<Declared>; readonly isLocal?: undefined } & Operation<Q, R> &
      Exactly<'reply', R>,
    handle: (request: Q, to: ReplyTo, node: number) => HandlerResult<R, Declared, Then>,
  ): void;
  protected serveVolatile<Q, R>(
    operation: Operation<Q, R>,
    handle: (request: Q, to: ReplyTo, node: number) => R | typeof LATER,
  ): void {
    refuseAsyncOperation(operation, handle);
    this.#mode.volatile.add(operation.id);
    this.serve(operation, (request, context) => handle(request, context, context.node));
  }

  /** Only one side of a partition changes a durable state. */
  protected merge(): never {
    throw new SaError('ERR_LIBRARY', `the state of service ${this.name} is durable, and is never merged`);
  }
}
