import type { Clock, OwnerId, Timer } from 'chorale/sdk/engine';

const POLL_MS = 10;
/** A reader that takes longer to confirm a message is busy or hangs. */
const CONFIRMATION_MS = 1500;
/** A confirmation may cross the revocation. */
const REVOCATION_MS = 250;

/** The parts of the engine that a handover uses. */
export interface HandoverPort {
  /** The ring does not synchronize, so the clients' confirmations are handled. */
  isServing(): boolean;
  /** See `Readers.hasUnconfirmed`. */
  hasUnconfirmed(owner: OwnerId, orHeld: boolean): boolean;
  /** Tells the library to withhold the unconfirmed messages from its program. */
  revoke(owner: OwnerId): void;
  disconnect(owner: OwnerId): void;
  /** Multicasts a safe message, whose delivery calls `flushed`. */
  flush(): void;
}

/**
 * Disconnects readers before a planned stop, so that each message has either reached the program and is confirmed, or never
 * reaches it and returns to the queue. Deliveries end first. What a reader does not confirm in time is revoked.
 */
export class Handover {
  private readonly leaving = new Map<OwnerId, Iterator<void>>();
  private readonly timer: Timer;
  private readonly stopped: (() => void)[] = [];
  private isStopping = false;

  constructor(
    clock: Clock,
    private readonly port: HandoverPort,
  ) {
    this.timer = clock.timer(() => this.proceed());
  }

  isLeaving(owner: OwnerId): boolean {
    return this.isStopping || this.leaving.has(owner);
  }

  /** Hands the queues of one client over. */
  begin(owner: OwnerId): void {
    if (!this.leaving.has(owner)) this.leaving.set(owner, this.steps(owner));
    if (!this.timer.running) this.timer.start(0);
  }

  /** Ends all deliveries of this node. Calls `done` when every member knows what these readers have received. */
  stop(readers: ReadonlySet<OwnerId>, done: () => void): void {
    this.isStopping = true;
    if (readers.size === 0) return done();
    this.stopped.push(done);
    for (const owner of readers) this.begin(owner);
  }

  flushed(): void {
    for (const done of this.stopped.splice(0)) done();
  }

  private proceed(): void {
    if (this.port.isServing())
      for (const [owner, steps] of this.leaving) if (steps.next().done === true) this.leaving.delete(owner);
    if (this.leaving.size > 0) this.timer.start(POLL_MS);
    else if (this.stopped.length > 0) this.port.flush();
  }

  private *steps(owner: OwnerId): Generator<void> {
    const { port } = this;
    for (let left = CONFIRMATION_MS; left > 0 && port.hasUnconfirmed(owner, false); left -= POLL_MS) yield;
    if (port.hasUnconfirmed(owner, true)) {
      port.revoke(owner);
      for (let left = REVOCATION_MS; left > 0; left -= POLL_MS) yield;
    }
    port.disconnect(owner);
  }
}
