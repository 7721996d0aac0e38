import type { Violation } from '../checker/violation.js';
import type { FailoverKind } from '../failover.js';
import { runSeed } from '../run.js';

/** A worker's result for one seed. */
export interface SeedReport {
  readonly seed: number;
  readonly digest: string;
  readonly violations: readonly Violation[];
}

/** A seed to run, optionally restricted to one kind of faults. */
export interface SeedOrder {
  readonly seed: number;
  readonly failover?: FailoverKind | undefined;
}

// A process of its own that runs the seeds it is sent, one after the other (lanes.ts).
process.on('message', ({ seed, failover }: SeedOrder) => {
  void runSeed(seed, failover && { failover }).then(({ digest, violations }) => {
    const report: SeedReport = { seed, digest, violations };
    // The parent may have exited already.
    process.send!(report, () => undefined);
  });
});
process.on('disconnect', () => process.exit(0));
// The parent decides when to stop.
process.on('SIGINT', () => undefined);
