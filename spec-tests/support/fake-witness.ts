import type { Witness } from '../../core/base/witness.js';

/** A witness that reports what the test tells it to. */
export class FakeWitness implements Witness {
  /** Tells the node that the process of another has ended. */
  ended: (nodeId: number) => void = () => undefined;

  open(ended: (nodeId: number) => void): void {
    this.ended = ended;
  }

  close(): void {
    this.ended = () => undefined;
  }
}
