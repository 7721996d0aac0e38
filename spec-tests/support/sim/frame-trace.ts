import type { Packet } from '../../../core/sdk/testing/packet.js';

/** The outcome for one copy of a frame. */
export interface FrameFate {
  /** Position of the node that it was for. */
  readonly to: number;
  /** The time at which it arrived or was dropped; for a frame lost in the network, the time at which it was sent. */
  readonly at: number;
  /** The reason why it was lost; '' if it arrived. */
  readonly lost: string;
}

/** The trace of a frame, for diagrams. */
export interface FrameTrace {
  readonly at: number;
  readonly from: number;
  /** A node's position, or -1 for all. */
  readonly to: number;
  readonly type: number;
  readonly bytes: number;
  /** Its first bytes, which include all headers. */
  readonly head: Uint8Array;
  readonly fates: FrameFate[];
}

/** Only a run that traces its frames sets `trace`. */
export type TracedPacket = Packet & { trace?: FrameTrace | undefined };
