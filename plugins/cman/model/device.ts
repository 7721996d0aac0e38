import type { Clock, Timer } from 'chorale/sdk/engine';
import { NodeState } from '../libcman/protocol.js';

/** The quorum device: a client on this node that periodically reports whether its votes count. */
export class QuorumDevice {
  state: typeof NodeState.MEMBER | typeof NodeState.DEAD = NodeState.DEAD;
  /** The program that has registered it. */
  keeper: object | undefined;
  private readonly silence: Timer;

  constructor(
    public name: string,
    public votes: number,
    readonly registeredUs: bigint,
    clock: Clock,
    private readonly changed: (cause: string) => void,
  ) {
    this.silence = clock.timer(() =>
      this.become(NodeState.DEAD, `the quorum device ${name} was not polled in time and is lost`),
    );
  }

  get isUp(): boolean {
    return this.state === NodeState.MEMBER;
  }

  /** A poll by the client, valid for `holdsMs`. */
  polled(isAvailable: boolean, holdsMs: number): void {
    if (isAvailable) this.silence.start(holdsMs);
    else this.silence.stop();
    this.become(
      isAvailable ? NodeState.MEMBER : NodeState.DEAD,
      isAvailable ? `the quorum device ${this.name} votes` : `the quorum device ${this.name} does not vote`,
    );
  }

  /** Once its client is gone the device's state is unknown, so the last poll expires at once. */
  gone(program: object): void {
    if (program !== this.keeper) return;
    this.silence.stop();
    this.become(NodeState.DEAD, `the program of the quorum device ${this.name} has ended: the device is lost`);
  }

  close(): void {
    this.silence.stop();
  }

  private become(state: typeof this.state, cause: string): void {
    if (state === this.state) return;
    this.state = state;
    this.changed(cause);
  }
}
