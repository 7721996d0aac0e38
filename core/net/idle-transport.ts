import type { FrameMemory } from './frame-memory.js';
import type { Transport } from './transport.js';

/** A transport that does nothing, for a node that is constructed but never started. */
export class IdleTransport implements Transport {
  readonly counters = {};

  constructor(readonly frames: FrameMemory) {}

  open(): void {
    // Nothing ever arrives.
  }

  setPeers(): void {
    // There are no peers.
  }

  multicast(): void {
    // The frame is dropped.
  }

  unicast(): boolean {
    return false;
  }

  flush(): void {
    // Nothing is queued.
  }

  discardPending(): number {
    return 0;
  }

  close(): void {
    // There is no socket.
  }
}
