import type { Random } from './random.js';

/** A temporary fault of the network. Nodes are positions, not ids. */
export type NetworkFault =
  | { readonly kind: 'loss'; readonly probability: number }
  /** Nothing passes over these directed links. Partitions of every shape are built from this fault. */
  | { readonly kind: 'cut'; readonly links: readonly (readonly [number, number])[] };

/** The active faults of a network. */
export class Conditions {
  private readonly faults = new Set<NetworkFault>();
  /** The number of faults that cut each directed link. */
  private readonly cuts: Uint32Array;

  constructor(
    readonly nodes: number,
    protected readonly random: Random,
  ) {
    this.cuts = new Uint32Array(nodes * nodes);
  }

  begin(fault: NetworkFault): void {
    if (!this.faults.has(fault)) this.count(fault, 1);
    this.faults.add(fault);
  }

  end(fault: NetworkFault): void {
    if (this.faults.delete(fault)) this.count(fault, -1);
  }

  isCut(from: number, to: number): boolean {
    return this.cuts[from * this.nodes + to] !== 0;
  }

  /** Draws the outcome for one packet. */
  loses(from: number, to: number): boolean {
    if (this.isCut(from, to)) return true;
    for (const fault of this.faults) if (fault.kind === 'loss' && this.random.chance(fault.probability)) return true;
    return false;
  }

  private count(fault: NetworkFault, change: number): void {
    if (fault.kind === 'cut') for (const [from, to] of fault.links) this.cuts[from * this.nodes + to]! += change;
  }
}
