import type { Condition } from '../../base/conditions.js';
import type { MessageView } from '../../base/message-view.js';
import type { RepairOptions } from './durability.js';
import type { ServiceEngine } from './service-engine.js';

/**
 * This node's copy of a state. `dispensable`: it is empty, or another member serves it. `latest`: no node is known to have a later one.
 * `outdated`: the holders have gone on with it, and no longer serve it on this ring.
 */
export type CopyStatus =
  | { readonly kind: 'dispensable' }
  | { readonly kind: 'latest' }
  | { readonly kind: 'outdated'; readonly holders: readonly number[] };

/** The comparisons of this node's copy of a state with those of the other members. */
export interface CopyComparisons {
  /** Of the plugin. Only members with the same one are compared. */
  useVersion(version: string): void;
  /** This node's copy is known to differ from another one. */
  readonly hasDiverged: boolean;
  readonly conditions: readonly Condition[];
  /** Ends a divergence of this node's copy. */
  repair(options: RepairOptions, done: (error?: string) => void): void;
}

/** The last step of an engine that a planned stop or an unload ends. */
export interface Retirement {
  /** The present wait, as a clause; undefined at the end. */
  readonly step: string | undefined;
  /** Why this node has not stored the state, although no other holder stays. */
  readonly failure: string | undefined;
}

/** The members of a `ReplicatedEngine` in memory that the host uses, beside the hooks that a subclass may define. */
export interface InMemoryReplica {
  /** Other members are fetching the state from this engine. If it is unloaded now, the ring is re-formed. */
  readonly isDonor: boolean;
  /** `acceptLoss` ends the wait for absent nodes, and returns the reason if it refuses. The SDK of release 0.7.0 lacks it. */
  readonly quorum?: { readonly isOpen?: boolean; acceptLoss?(): string | undefined };
  /** The state has something to keep. Missing up to the SDK of release 0.7.0. */
  readonly hasData?: boolean;
  /** @internal The engine has a state that a member may need. */
  readonly hasState?: boolean;
  /** @internal Before a planned stop: passes the state to a member with other code, if no member with this one stays. */
  handOver?(done: () => void): void;
  /** Called before the engine's `configurationChanged`, which waits for any work that this passes to `Turns.inOrder`. */
  configurationEnds(): void;
  /** These two get the messages and configurations of an isolated engine. */
  observe(fn: number, message: MessageView, sender: number): void;
  observeConfiguration(): void;
  copyStatus(isIsolated: boolean): CopyStatus;
  /** For `inherit`, once this engine has ended. */
  keptState(): unknown;
  /** Lets an engine that has not started begin with the state of its predecessor. */
  inherit(kept: unknown): void;
  /** `retire` has an effect. */
  readonly storesState?: boolean;
  /**
   * Postpones all further requests, and stores its state if no other holder stays. Calls `done` at the end. Undefined if the
   * engine stores nothing. With `isPatient`, a failing disk gets some time.
   */
  retire?(isPatient: boolean, done: () => void): Retirement | undefined;
  /** The unload for which the engine has retired does not take place. */
  cancelRetirement?(): void;
  /** Missing up to the SDK of release 0.7.0. */
  readonly copies?: CopyComparisons;
}

/** Two copies of the SDK agree on this key. */
export const IN_MEMORY_REPLICA = Symbol.for('chorale:in-memory-replica');

export function inMemoryReplicaOf(engine: ServiceEngine): InMemoryReplica | undefined {
  return (engine as { [IN_MEMORY_REPLICA]?: InMemoryReplica })[IN_MEMORY_REPLICA];
}
