import type { Timer } from 'chorale/sdk/engine';
import type { Dependencies } from '../node/dependencies.js';
import type { Domain } from '../domain/domain.js';
import { NodeOperations } from '../protocol.js';
import type { WatchdogQuorum } from './watchdog-quorum.js';

/** The margin covers clocks that run at different rates, and the time that a reset takes. */
const MARGIN = 1.1;
const MARGIN_MS = 1000;
const RECHECK_MS = 50;
/** A quorum device's poll has no notice. */
const MAX_RECHECK_MS = 1000;

export interface WaitDependencies extends Dependencies {
  readonly rule: WatchdogQuorum;
  /** The time within which this node's own watchdog resets it. */
  ownMs(): number;
}

/** Watchdog self-fencing as the other nodes see it: the time after which an absent victim must have been reset. */
export class WatchdogWait {
  /** By case id. They start over on each ring, because the victim may have been in contact between two. */
  private readonly waits = new Map<string, { readonly since: number; readonly until: number; isReported: boolean }>();
  private readonly timer: Timer;
  private domain: Domain | undefined;

  constructor(private readonly dependencies: WaitDependencies) {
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
    const { clock, quorum, contact, command, rule, ownMs } = this.dependencies;
    if (domain === undefined || !quorum.quorate) return waits.clear();
    const cases = domain.state.cases.filter(
      ([nodeId, one]) => one.isConfirmed && domain.watchdogMsOf(nodeId) > 0 && !domain.members.includes(nodeId),
    );
    for (const id of waits.keys()) if (!cases.some(([, one]) => one.id === id)) waits.delete(id);
    if (cases.length === 0) return;
    const { exclusiveSince } = rule;
    // The victim may have had the device's vote during a break.
    for (const [id, { since }] of waits) if (since < exclusiveSince) waits.delete(id);
    let nextMs = MAX_RECHECK_MS;
    for (const [nodeId, { id }] of exclusiveSince < Infinity ? cases : []) {
      // During a reload, this node's device may have longer timeouts than the victim has allowed for.
      const resetMs = Math.max(domain.watchdogMsOf(nodeId), rule.basis === 'device' ? ownMs() : 0);
      const now = clock.now();
      const wait = waits.get(id) ?? { since: now, until: now + MARGIN * resetMs + MARGIN_MS, isReported: false };
      waits.set(id, wait);
      if (wait.isReported) continue;
      // This node may itself have been cut off or paused while it waited, and the victim may be back in the quorum.
      wait.isReported = contact.confirmedAt() >= wait.until && rule.isReliable;
      // Every quorate node reports, because a device may vote for only some members. The first report closes the case.
      if (wait.isReported) command(NodeOperations.expired, { ring: domain.ring, node: nodeId, caseId: id });
      else nextMs = Math.min(nextMs, Math.max(RECHECK_MS, wait.until - now));
    }
    this.timer.start(Math.ceil(nextMs));
  }
}
