import type { OwnerId, ReplyTo, ServiceRingExtensions } from 'chorale/sdk/engine';

/** Beyond this estimate of the memory of the reads that wait, further ones go through the ring, which has flow control. */
const MAX_WAITING_BYTES = 1024 * 1024;

/** The writes that a read of a checkpoint must see, from this node's point of view. */
export type Writers =
  /** Every write returns only when this node has received it. */
  | 'safe'
  /** The same, but only while this node's replica stays the active one. */
  | 'safe while active'
  /** A write may return before this node has received it. */
  | 'agreed';

/** Decides whether a read may use the local replica. README.md explains why such a read sees every write that has returned. */
export class ReadRouting {
  /** By local client: its last call that may change something, until that is applied. Keys stay, for the reason in `IndexedSet`. */
  private readonly unapplied = new Map<OwnerId, number | undefined>();
  private waitingBytes = 0;

  constructor(private readonly barrier: ServiceRingExtensions['readBarrier'] | undefined) {}

  submitted({ owner, call }: ReplyTo): void {
    this.unapplied.set(owner, call);
  }

  applied({ owner, call }: ReplyTo): void {
    if (this.unapplied.get(owner) === call) this.unapplied.set(owner, undefined);
  }

  clientGone(owner: OwnerId): void {
    this.unapplied.delete(owner);
  }

  hasUnapplied(owner: OwnerId): boolean {
    return this.unapplied.get(owner) !== undefined;
  }

  route(owner: OwnerId, writers: Writers): 'now' | 'after received' | 'ordered' {
    const { barrier } = this;
    if (writers === 'agreed' || this.hasUnapplied(owner) || !barrier?.isMembershipConfirmed) return 'ordered';
    if (!barrier.isBehind) return 'now';
    // An undelivered message may make another replica active, whose writes this node need not have received.
    return writers === 'safe' && this.waitingBytes < MAX_WAITING_BYTES ? 'after received' : 'ordered';
  }

  afterReceived(bytes: number, read: () => void): void {
    this.waitingBytes += bytes;
    this.barrier!.afterReceived(() => {
      this.waitingBytes -= bytes;
      read();
    });
  }
}
