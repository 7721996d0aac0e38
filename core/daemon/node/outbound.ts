import type { Outbound, SendMark } from '../../host/stopping/last-multicasts.js';
import { notAfter } from '../../totem/srp/sequence.js';
import type { SingleRing } from '../../totem/srp/single-ring.js';
import type { Totem } from '../../totem/totem.js';

/** The messages that are on their way through Totem: in the open frame, in the send queue, or not yet received by all members. */
export class TotemOutbound implements Outbound {
  constructor(
    private readonly ring: SingleRing,
    private readonly packing: Totem,
    private readonly isServing: () => boolean,
  ) {}

  get timeoutMs(): number {
    return this.ring.parameters.tokenMs + this.ring.parameters.consensusMs;
  }

  get servingRing(): number | undefined {
    return this.isServing() ? this.ring.statistics.operationalEntered : undefined;
  }

  get isEmpty(): boolean {
    return this.isServing() && this.queued === 0 && this.isEverywhere(this.ring.lastOwnSeq);
  }

  mark(): SendMark {
    const { ring } = this;
    const end = ring.dequeued + this.queued;
    let lastSeq: number | undefined;
    return {
      get unsent() {
        return Math.max(0, end - ring.dequeued);
      },
      confirm: () => {
        if (ring.dequeued < end) return false;
        if (this.isEverywhere((lastSeq ??= ring.lastOwnSeq))) return true;
        // Only rotations show what the members have, and an idle ring holds its token.
        ring.wantToken();
        return false;
      },
    };
  }

  private get queued(): number {
    return this.ring.waiting + Number(this.packing.hasPartialFrame);
  }

  private isEverywhere(seq: number): boolean {
    return notAfter(seq, this.ring.position.safeThrough);
  }
}
