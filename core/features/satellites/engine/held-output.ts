import { Fifo } from '../../../base/fifo.js';
import type { Placement, TunnelOutput } from '../../../host/contract/client-transport.js';
import { weightOf, type TunnelEntry } from '../link/tunnel-entries.js';

/** One connection's output while it waits for earlier group messages: see tunnel-order.ts. */
export class HeldOutput implements TunnelOutput {
  weight = 0;
  /** Each element has the parts of one response or event. */
  private readonly held = new Fifo<TunnelEntry[]>();
  private placement: Placement | undefined;

  /**
   * @param inOrder calls its argument when the satellite's earlier group messages are passed on
   * @param total the weight that waits for all links of this node
   */
  constructor(
    private readonly inOrder: (pass: () => void) => void,
    private readonly write: (entry: TunnelEntry) => void,
    private readonly total: { weight: number },
  ) {}

  get isHolding(): boolean {
    return this.held.length > 0;
  }

  add(entry: TunnelEntry): void {
    const { held, placement } = this;
    if (placement === 'ahead' || (placement === 'with the last' && !this.isHolding)) return this.write(entry);
    this.count(weightOf(entry));
    if (placement === 'with the last') return void held.at(held.length - 1)!.push(entry);
    const parts = [entry];
    held.push(parts);
    // A release may have taken these parts already.
    this.inOrder(() => held.at(0) === parts && this.passOldest());
  }

  place(placement: Placement, send: () => void): void {
    this.placement = placement;
    try {
      send();
    } finally {
      this.placement = undefined;
    }
  }

  release(): void {
    while (this.isHolding) this.passOldest();
  }

  discard(): void {
    while (this.isHolding) this.held.shift()!.length = 0;
    this.count(-this.weight);
  }

  private passOldest(): void {
    for (const entry of this.held.shift()!.splice(0)) {
      this.count(-weightOf(entry));
      this.write(entry);
    }
  }

  private count(weight: number): void {
    this.weight += weight;
    this.total.weight += weight;
  }
}
