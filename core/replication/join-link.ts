import type { RingId } from '../base/ring.js';
import { Outbox } from '../host/contract/outbox.js';
import type { ServiceRing } from '../host/contract/service-ring.js';
import { Fn } from './engine-wire.js';
import type { JoinMessage } from './messages.proto.js';
import { encodeChunk } from './snapshot-chunks.js';

/** Sends the messages of one ring's join. */
export class JoinLink {
  private readonly outbox: Outbox;

  constructor(
    private readonly ring: ServiceRing,
    readonly ringId: RingId,
  ) {
    this.outbox = new Outbox(ring, true);
  }

  multicast(join: JoinMessage): void {
    this.outbox.send(Fn.CHUNK, encodeChunk(this.ringId, { join }));
  }

  /** Returns false if the message does not fit a frame, or the ring has no unicasts, as beside Corosync. */
  unicast(node: number, join: JoinMessage): boolean {
    return this.ring.unicast?.(node, Fn.CHUNK, encodeChunk(this.ringId, { join })) === true;
  }

  close(): void {
    this.outbox.close();
  }
}
