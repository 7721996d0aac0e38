import { KNOWN_GROUPS, withName, type ProcessGroups } from 'chorale/sdk/internal';
import type { Timer } from 'chorale/sdk/engine';
import type { Dependencies } from './dependencies.js';
import { nodesIn } from './other-fencers.js';
import type { OwnWork } from './own-work.js';

/** No event reports a new lockspace. */
const POLL_MS = 1000;

/**
 * DLM cannot take a node back that has left the ring, so no delay of its fencing would spare it. The ring itself must then outlast a
 * brief silence, which it does only without leases.
 */
export class DlmWatch {
  obstacleToLeases: string | undefined;
  private readonly timer: Timer;

  constructor(
    private readonly dependencies: Dependencies,
    private readonly processGroups: () => ProcessGroups | undefined,
    private readonly work: OwnWork,
  ) {
    this.timer = dependencies.clock.timer(() => this.update());
  }

  /** Call it on each new ring. */
  update(): void {
    const { contact, configuration, log, nodeId } = this.dependencies;
    const before = this.obstacleToLeases;
    if (contact.leaseMs === 0 && before === undefined) return;
    this.timer.start(POLL_MS);
    const isNeeded = configuration().postFailDelayMs === undefined && this.isInUse;
    this.obstacleToLeases = isNeeded ? 'DLM is in use, and fencing has no post_fail_delay' : undefined;
    if (isNeeded && before === undefined)
      log.log(
        'notice',
        `Node ${withName(nodeId, log)} turns leases off, because with DLM a brief pause would get a node fenced. To keep them, write post_fail_delay`,
      );
  }

  get isInUse(): boolean {
    return nodesIn(KNOWN_GROUPS.dlm, this.processGroups()).length > 0 || this.work.hasKernelState;
  }
}
