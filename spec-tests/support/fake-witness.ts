import type { Witness } from '../../core/base/witness.js';

/** A failure detector under the test's control. */
export class FakeWitness implements Witness {
  /** Notifies the node that another node's process has exited. */
  ended: (nodeId: number) => void = () => undefined;

  open(ended: (nodeId: number) => void): void {
    this.ended = ended;
  }

  close(): void {
    this.ended = () => undefined;
  }
}
