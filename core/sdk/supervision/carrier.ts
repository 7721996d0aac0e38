import type { Clock, Timer } from '../../base/clock.js';
import type { Processes } from '../../base/processes.js';
import { deadLinkOf, readLinks, type FloatingAddress, type HostLink } from './links.js';

const INTERVAL_MS = 2000;
/** When a switch restarts, the nodes see its ports go and return at different times. That must move nothing. */
const CHECKS_BEFORE_MOVE = 4;

/** @internal A workload with addresses that this node may run. */
export interface Reachable {
  readonly name: string;
  readonly addresses: readonly FloatingAddress[];
  /** As the cluster has recorded it for this node. */
  readonly deadLink: string | undefined;
  /** It runs here, and a node with a carrier could take it now. */
  canLeave(): boolean;
}

/** @internal A node's report on one workload. */
export interface CarrierReport {
  readonly name: string;
  /** The interface that has no carrier, if any. */
  readonly deadLink?: string | undefined;
  readonly leaves: boolean;
}

/** @internal */
export interface CarrierWatchOptions {
  readonly clock: Clock;
  readonly processes: Processes;
  /** Empty while this node cannot report. */
  workloads(): readonly Reachable[];
  /** Multicasts. */
  report(reports: CarrierReport[]): void;
}

/** @internal Checks the carrier for floating addresses, which their agents do not. Standbys check too, so that no move is in vain. */
export class CarrierWatch {
  private readonly timer: Timer;
  private isReading = false;
  /** By workload: the consecutive checks at which another node would have been better. */
  private checks = new Map<string, number>();

  constructor(private readonly options: CarrierWatchOptions) {
    this.timer = options.clock.timer(() => this.check());
  }

  /** Call it when the workloads may have changed. Without any address the watch sleeps. */
  wake(): void {
    if (!this.timer.running && !this.isReading) this.timer.start(INTERVAL_MS);
  }

  private check(): void {
    if (this.options.workloads().length === 0) return this.checks.clear();
    this.isReading = true;
    readLinks(this.options.processes, (links) => {
      this.isReading = false;
      this.wake();
      if (links !== undefined) this.compare(links);
    });
  }

  private compare(links: readonly HostLink[]): void {
    const before = this.checks;
    this.checks = new Map();
    const reports = this.options.workloads().flatMap((workload) => {
      const { name, addresses } = workload;
      const deadLink = addresses.map((one) => deadLinkOf(one, links)).find(Boolean);
      const count = deadLink !== undefined && workload.canLeave() ? (before.get(name) ?? 0) + 1 : 0;
      this.checks.set(name, count);
      const leaves = count >= CHECKS_BEFORE_MOVE;
      return leaves || deadLink !== workload.deadLink ? { name, deadLink, leaves } : [];
    });
    if (reports.length > 0) this.options.report(reports);
  }
}
