import type { HostedService } from '../../../host/hosted-service.js';
import { inMemoryReplicaOf, type CopyComparisons } from '../../../host/contract/in-memory-replica.js';

/** It has a sample for every replicated service in memory, with the label `service`. */
export const MEMORY_DIVERGED = {
  name: 'chorale_memory_diverged',
  type: 'gauge',
  help: "Whether this node's copy of a replicated state in memory is known to differ from another one",
} as const;

/** Undefined unless the service runs, and compares its state in memory. */
export function copiesOf({ running, engine }: HostedService): CopyComparisons | undefined {
  return running ? inMemoryReplicaOf(engine)?.copies : undefined;
}
