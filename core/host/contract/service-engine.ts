import type { Configuration, MessageReceiver } from '../../base/ring.js';
import type { Synchronous } from '../../base/synchronous.js';
import type { SyncParticipant } from '../sync/participant.js';
import type { ClientHandling } from './client-handling.js';
import type { QuorumProvider } from './quorum-provider.js';
import type { Workloads } from './workloads.js';

/** Service ids 0 to 31 are Corosync's; Chorale's own and third parties' are 32 to 63. */
export const FIRST_OWN_SERVICE_ID = 32;
export const SERVICE_ID_LIMIT = 64;
/** @internal An engine's property: it calls `Client.pin` before it keeps anything for a client. */
export const PINS_CLIENTS = Symbol.for('chorale.pins-clients');
/** @internal An engine's property: the names of the further hooks that its base class calls. */
export const SUBCLASS_HOOKS = Symbol.for('chorale.subclass-hooks');

/**
 * A service engine: a deterministic state machine whose replicated state changes only through ordered messages, identically on every
 * node. Its clock, store, log and ring are injected, and it uses nothing else. Its handlers and hooks are synchronous.
 */
export interface Engine {
  /** As in `runtime.services.NAME`, for example `cpg`. */
  readonly name: string;
  readonly id: number;
  /** Engines start in ascending order of priority, and stop in reverse. */
  readonly priority: number;
  readonly version: number;
  /** Ring message handlers, indexed by function number. The message id on the ring is `service id << 16 | function`. */
  readonly messages: readonly MessageReceiver[];
  /**
   * Messages wait for a later turn of the event loop when this one's time is used up. They keep their order among themselves and with
   * requests and configurations, but not with other services' messages. Their handlers must not read another service or `position`.
   */
  readonly defersMessages?: boolean;
  /** Missing for a service without shared state: it takes no part in synchronization. */
  readonly sync?: SyncParticipant;
  /** Other members are waiting for this engine's part of a state transfer. If it is unloaded now, the ring is re-formed. */
  readonly isTransferring?: boolean;
  /** Called once, when the engine may start to multicast. */
  start?(): Synchronous;
  /** Called for the transitional and the regular configuration of every membership change, in order with the messages. */
  configurationChanged?(configuration: Configuration): Synchronous;
  /**
   * Called when the node has left its ring and is forming the next, which may take long. `survivors` are the members that may still
   * join it, this node included; the call is repeated when they change. This is a local hint outside the agreed order, and messages of
   * the old ring may follow, so it must not change replicated state.
   */
  ringLeft?(survivors: readonly number[]): Synchronous;
  /** The node is leaving (or the plugin is being unloaded): release everything. */
  stop?(): Synchronous;
  /**
   * Called once, instead of `stop`, when an exception has isolated the engine. It is the last call: fail anything that others are
   * waiting for.
   */
  isolated?(): Synchronous;
  /**
   * The state as plain data, for `chorale status`, dumps and tests. Frequent callers pass `maxEntries`: return only that many entries
   * of each large collection.
   */
  dump?(maxEntries?: number): unknown;
}

/** An engine with any of the optional roles. The host finds a role by its members. */
export interface ServiceEngine extends Engine, ClientHandling, Workloads, QuorumProvider {}
