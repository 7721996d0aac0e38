import type { Ring, RingExtensions } from '../base/ring.js';
import { Packing, type PackingOptions } from './pg/packing.js';
import type { SingleRing } from './srp/single-ring.js';

/** The ring contract with all its extensions, implemented by packing over the single ring protocol. */
export class Totem extends Packing implements Ring {
  readonly extensions: RingExtensions;

  constructor(
    private readonly srp: SingleRing,
    options: PackingOptions,
  ) {
    super(srp, options);
    this.extensions = {
      safeDelivery: true,
      membershipHints: this,
      proxySend: this,
      orderPosition: this,
      appendInPlace: this,
      contact: srp.contact,
      readBarrier: srp.readBarrier,
    };
  }

  get hasEnoughQueued(): boolean {
    return this.srp.isSated;
  }

  get failureTimeoutMs(): number {
    return this.srp.parameters.tokenMs;
  }

  reform(): void {
    this.srp.reform();
  }

  checkLease(): void {
    this.srp.checkLease();
  }
}
