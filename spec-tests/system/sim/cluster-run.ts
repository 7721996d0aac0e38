import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';

/** A ring that detects failures within a second. */
export const QUICK_RING = {
  ...DEFAULT_RING_PARAMETERS,
  tokenMs: 1000,
  tokenRetransmitMs: 238,
  holdMs: 180,
  consensusMs: 1200,
};

/** Each directed link has a distance of its own. */
export function unequalDistances(seed: number): { distanceMs(from: number, to: number): number } {
  return { distanceMs: (from, to) => (from === to ? 0 : new Random(seed, `link ${from} ${to}`).logUniform(0.05, 10)) };
}

/** The violations of a service run, in the form of the simulator's results. */
export interface ServiceRunResult {
  readonly violations: readonly { readonly property: string; readonly text: string }[];
}

/** A scenario for the services of a simulated cluster. */
export abstract class ClusterRun implements ServiceRunResult {
  readonly violations: { property: string; text: string }[] = [];
  protected abstract readonly nodeIds: readonly number[];
  protected abstract readonly cluster: SimulatedCluster;

  protected abstract go(): Promise<void>;

  /** Runs the scenario once. `property` is reported as violated if it does not finish. */
  async play(property: string): Promise<ServiceRunResult> {
    try {
      await this.go();
    } catch (error) {
      this.violate(property, (error as Error).message.split('\n')[0]!);
    } finally {
      this.cluster.close();
    }
    return this;
  }

  protected violate(property: string, text: string): void {
    this.violations.push({ property, text });
  }

  /** Partitions these nodes from the others. */
  protected part(side: number[]): void {
    this.cluster.partition(
      side,
      this.nodeIds.filter((other) => !side.includes(other)),
    );
  }
}
