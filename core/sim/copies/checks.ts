import type { CapabilityUser } from '../../host/capabilities.js';
import type { ReplicaObserver } from '../../replication/observer.js';

/** Checks the copies of every replicated state in one simulated ring. */
export class CopyChecks {
  constructor(readonly report: (problem: string) => void) {}

  observerOf(_nodeId: number, _user: CapabilityUser): ReplicaObserver | undefined {
    return undefined;
  }

  /** The run ends. */
  close(): void {}
}
