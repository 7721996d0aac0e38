import type { ServiceEngine } from './service-engine.js';

/** The members of a `ReplicatedEngine` in memory that the host uses, beside the hooks that a subclass may define. */
export interface InMemoryReplica {
  /** Other members are fetching the state from this engine. If it is unloaded now, the ring is re-formed. */
  readonly isDonor: boolean;
  /** The service requires quorum, and a program has used it. */
  readonly reliesOnQuorum?: boolean;
  /** Called before the engine's `configurationChanged`, which waits for any work that this passes to `Turns.inOrder`. */
  configurationEnds(): void;
}

/** Two copies of the SDK agree on this key. */
export const IN_MEMORY_REPLICA = Symbol.for('chorale:in-memory-replica');

export function inMemoryReplicaOf(engine: ServiceEngine): InMemoryReplica | undefined {
  return (engine as { [IN_MEMORY_REPLICA]?: InMemoryReplica })[IN_MEMORY_REPLICA];
}
