import { ChoraleNode, type NodeBindings } from '../node/node.js';

/** A node whose second shutdown phase is triggered by the recording, not by its promise. */
export class ReplayedNode extends ChoraleNode {
  private inLeave = false;

  /** @param leaving called where a node with nothing to send would run the second phase immediately */
  constructor(
    bindings: NodeBindings,
    private readonly leaving: () => void,
  ) {
    super(bindings);
  }

  override leave(): Promise<void> {
    this.inLeave = true;
    const left = super.leave();
    this.inLeave = false;
    return left;
  }

  protected override farewell(): void {
    if (this.inLeave) this.leaving();
  }

  finishLeave(): void {
    super.farewell();
  }
}
