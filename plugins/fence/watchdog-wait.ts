import type { Timer } from 'chorale/sdk/engine';
import type { Dependencies } from './dependencies.js';
import type { Domain } from './domain.js';
import { NodeOperations } from './operations.js';

/** The margin covers clocks that run at different rates, and the time that a reset takes. */
const MARGIN = 1.1;
const MARGIN_MS = 1000;
const RECHECK_MS = 50;

/** Watchdog self-fencing as the other nodes see it: the time after which an absent victim must have been reset. */
export class WatchdogWait {
  /** By case id. They start over on each ring, because the victim may have been in contact between two. */
  private readonly waits = new Map<string, { readonly until: number; isReported: boolean }>();
  private readonly timer: Timer;
  private domain: Domain | undefined;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.update());
  }

  setDomain(domain: Domain | undefined): void {
    this.domain = domain;
    this.waits.clear();
  }

  /** Undefined if this node is not waiting for the victim's watchdog. */
  leftMsOf(caseId: string): number | undefined {
    const wait = this.waits.get(caseId);
    return wait && Math.max(0, Math.round(wait.until - this.dependencies.clock.now()));
  }

  update(): void {
    const { domain, waits } = this;
    const { clock, quorum, contact, command, nodeId: self } = this.dependencies;
    if (domain === undefined || !quorum.quorate) return waits.clear();
    const cases = domain.state.cases.filter(
      ([nodeId, one]) => one.isConfirmed && domain.watchdogMsOf(nodeId) > 0 && !domain.members.includes(nodeId),
    );
    for (const id of waits.keys()) if (!cases.some(([, one]) => one.id === id)) waits.delete(id);
    let nextMs = Infinity;
    for (const [nodeId, { id }] of cases) {
      const waitMs = MARGIN * domain.watchdogMsOf(nodeId) + MARGIN_MS;
      const wait = waits.get(id) ?? { until: clock.now() + waitMs, isReported: false };
      waits.set(id, wait);
      if (wait.isReported || domain.executors[0] !== self) continue;
      // This node may itself have been cut off or paused while it waited, and the victim may be back in the quorum.
      wait.isReported = contact.confirmedAt() >= wait.until;
      if (wait.isReported) command(NodeOperations.expired, { ring: domain.ring, node: nodeId, caseId: id });
      else nextMs = Math.min(nextMs, Math.max(RECHECK_MS, wait.until - clock.now()));
    }
    if (nextMs < Infinity) this.timer.start(Math.ceil(nextMs));
  }
}
