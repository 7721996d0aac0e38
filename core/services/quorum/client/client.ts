import type { MessageView } from '../../../base/message-view.js';
import type { RingId } from '../../../base/ring.js';
import type { EventStream } from '../../../client/event-stream.js';
import { request, ringIdAt, u32sAt } from '../../../client/protocol/packet.js';
import {
  ServiceClient,
  trackFlags,
  trackHints,
  type CallOptions,
  type TrackOptions,
} from '../../../client/service-client.js';
import { RequestId, ResponseId } from '../protocol.js';

/** Quorum was gained, lost or recalculated (quorum_notification). */
export interface QuorumChange {
  readonly kind: 'quorum';
  /** Whether this node's partition has quorum. */
  readonly quorate: boolean;
  readonly ringId: RingId;
  /** The members that the decision applies to; empty before the first decision. */
  readonly members: readonly number[];
}

/** The ring's membership has changed. Delivered before quorum is decided for it (quorum_nodelist_notification). */
export interface QuorumNodes {
  readonly kind: 'nodes';
  readonly ringId: RingId;
  readonly members: readonly number[];
  readonly joined: readonly number[];
  readonly left: readonly number[];
}

export type QuorumEvent = QuorumChange | QuorumNodes;

/** `free`: there is no quorum provider, so every node is always quorate. `set`: a provider is configured. */
export type QuorumType = 'free' | 'set';

/** The model whose events include the ring id. */
const MODEL_V1 = 1;

/** A client of the quorum service, which reports quorum and the members of this node's partition. */
export class QuorumClient extends ServiceClient<QuorumEvent> {
  protected readonly hints = trackHints;
  private model: Promise<QuorumType> | undefined;

  /** Whether this node's partition currently has quorum. */
  async quorate(options?: CallOptions): Promise<boolean> {
    return (await this.ask(request(RequestId.GET_QUORATE).bytes, 'report quorum', options)).u32(24) !== 0;
  }

  /** Whether this node has a quorum provider. */
  type(): Promise<QuorumType> {
    this.model ??= this.ask(request(RequestId.MODEL_GET_TYPE, 24).u32(16, MODEL_V1).bytes, 'report its type').then(
      (answer) => (answer.u32(24) === 0 ? 'free' : 'set'),
    );
    return this.model;
  }

  /**
   * The events of `trackStart` as a stream: `for await (const event of await quorum.track())`. Leaving the loop stops tracking.
   * Rejects with ERR_EXIST if this client is already tracking.
   */
  track(options: TrackOptions & CallOptions = {}): Promise<EventStream<QuorumEvent>> {
    return this.trackedStream(
      () => this.trackStart(options),
      () => this.trackStop(),
      options.signal,
    );
  }

  /**
   * Starts events for `listen` and `events()`. If requested, the current state comes first, as a `nodes` event without changes and a
   * `quorum` event. Rejects with ERR_EXIST if this client is already tracking; the current state is delivered even then.
   */
  async trackStart(options: TrackOptions & CallOptions = {}): Promise<void> {
    await this.type();
    await this.ask(request(RequestId.TRACK_START, 24).u32(16, trackFlags(options)).bytes, 'track', options);
  }

  /** Stops the events. */
  async trackStop(): Promise<void> {
    await this.ask(request(RequestId.TRACK_STOP).bytes, 'stop tracking');
  }

  protected read(message: MessageView): QuorumEvent | undefined {
    switch (message.i32(0)) {
      case ResponseId.V1_QUORUM_EVENT:
        return {
          kind: 'quorum',
          quorate: message.u32(24) !== 0,
          ringId: ringIdAt(message, 32),
          members: u32sAt(message, 52, message.u32(48)),
        };
      case ResponseId.V1_NODE_LIST_EVENT: {
        const [members, joined, left] = [message.u32(40), message.u32(48), message.u32(56)];
        return {
          kind: 'nodes',
          ringId: ringIdAt(message, 24),
          members: u32sAt(message, 60, members),
          joined: u32sAt(message, 60 + 4 * members, joined),
          left: u32sAt(message, 60 + 4 * (members + joined), left),
        };
      }
      default:
        return undefined;
    }
  }
}
