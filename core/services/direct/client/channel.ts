import { toBytes, type Bytes } from '../../../base/bytes.js';
import { CsError } from '../../../base/errors.js';
import {
  DIRECT_EVENT,
  DIRECT_EVENT_FIELDS,
  MAX_DIRECT_MESSAGE_BYTES,
  DIRECT_SEND_FIELDS,
  MAX_DIRECT_SENDS,
  type NativeDirectChannel,
} from '../../../platform/native-direct.js';
import { EventStream } from '../../../client/event-stream.js';

/** A message from the program on another node. */
export interface DirectMessageEvent {
  readonly kind: 'message';
  readonly nodeId: number;
  /** Owned by the receiver. */
  readonly data: Uint8Array;
}

/** A peer has opened or closed the channel. Its messages are delivered before its `left` event. */
export interface DirectNodeEvent {
  readonly kind: 'joined' | 'left';
  readonly nodeId: number;
}

export type DirectEvent = DirectMessageEvent | DirectNodeEvent;

interface Sent {
  readonly nodeId: number;
  resolve(): void;
  reject(error: Error): void;
}

/** Creates the native channel, which reports batches of events. */
export type CarrierMaker = (onEvents: (count: number) => void) => NativeDirectChannel;

/**
 * Exchanges messages with the programs on other nodes that have opened the same name. Messages between two programs are ordered, and
 * each is reported exactly once as delivered or failed.
 */
export class DirectChannel implements Disposable, AsyncDisposable {
  /** Resolves when the channel has ended: to the reason, or to undefined if `close` ended it. Never rejects. */
  readonly ended: Promise<Error | undefined>;
  private readonly carrier: NativeDirectChannel;
  private readonly present = new Set<number>();
  private readonly streams = new Set<EventStream<DirectEvent>>();
  private readonly fullStreams = new Set<unknown>();
  private listener: ((event: DirectEvent) => void) | undefined;
  /** Messages that await their outcome, by tag. */
  private readonly sent: (Sent | undefined)[] = [];
  private readonly freeTags: number[] = [];
  private outboxUsed = 0;
  private failure: Error | undefined;
  private hasEnded!: (reason: Error | undefined) => void;

  constructor(
    /** This node. */
    readonly nodeId: number,
    private readonly name: string,
    makeCarrier: CarrierMaker,
  ) {
    this.ended = new Promise((resolve) => (this.hasEnded = resolve));
    this.carrier = makeCarrier((count) => this.take(count));
  }

  /** The ids of the other nodes that have the channel open, ascending. */
  get nodes(): readonly number[] {
    return [...this.present].sort((a, b) => a - b);
  }

  /**
   * Sends a message of up to 64 KiB. The bytes are copied, so they may be modified at once. Resolves when the program on that node has
   * received it.
   *
   * Rejects with ERR_TIMEOUT if delivery was not confirmed: the peer may already have the message, but will not receive it later.
   * Rejects with ERR_NOT_EXIST if no program on that node has opened the name, ERR_TOO_BIG if the message is too long.
   */
  send(nodeId: number, message: Bytes): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    let data: Uint8Array;
    try {
      data = toBytes(message, 'a message');
    } catch (thrown) {
      return Promise.reject(thrown as Error);
    }
    if (data.length > MAX_DIRECT_MESSAGE_BYTES) {
      const advice = `the message has ${data.length} bytes: send at most ${MAX_DIRECT_MESSAGE_BYTES}, or several.`;
      return Promise.reject(new CsError('ERR_TOO_BIG', advice));
    }
    if (nodeId !== this.nodeId && !this.present.has(nodeId)) return Promise.reject(this.absentError(nodeId));
    const { sends, outbox } = this.carrier;
    if (sends[0] === MAX_DIRECT_SENDS || this.outboxUsed + data.length > outbox.length) this.carrier.flush();
    const place = sends[0]!;
    if (place === 0) this.outboxUsed = 0;
    if (place === 0 && sends.at(-1) === 0) queueMicrotask(() => this.failure ?? this.carrier.flush());
    const tag = this.freeTags.pop() ?? this.sent.length;
    const entry = 1 + place * DIRECT_SEND_FIELDS;
    sends[entry] = nodeId;
    sends[entry + 1] = tag;
    sends[entry + 2] = this.outboxUsed;
    sends[entry + 3] = data.length;
    outbox.set(data, this.outboxUsed);
    this.outboxUsed += data.length;
    sends[0] = place + 1;
    return new Promise((resolve, reject) => (this.sent[tag] = { nodeId, resolve, reject }));
  }

  /** Whether messages to this node currently use RDMA instead of UDP. */
  usesRdma(nodeId: number): boolean {
    return this.carrier.usesRdma(nodeId);
  }

  /** Calls `listener` for each event, in order, replacing any previous listener. The listener must not block. */
  listen(listener: (event: DirectEvent) => void): void {
    this.listener = listener;
  }

  /**
   * Streams future events, for `for await`. A slow reader applies back-pressure to the senders. The stream ends with the channel, with
   * an error if the channel failed; an aborted signal ends it with the signal's reason.
   */
  events({ signal }: { readonly signal?: AbortSignal } = {}): EventStream<DirectEvent> {
    const owner = {
      full: (stream: unknown, isFull: boolean): void => {
        if (isFull) this.fullStreams.add(stream);
        else this.fullStreams.delete(stream);
        if (!this.failure) this.carrier.pause(this.fullStreams.size > 0);
      },
      over: (stream: unknown): void => void this.streams.delete(stream as EventStream<DirectEvent>),
    };
    const stream: EventStream<DirectEvent> = new EventStream<DirectEvent>(owner, signal);
    if (this.failure) stream.end();
    else this.streams.add(stream);
    return stream;
  }

  /** Closes the channel, and rejects all unconfirmed sends. Idempotent. */
  close(): void {
    this.end(undefined);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  /** @internal Ends the channel; `reason` is undefined for `close`. */
  end(reason: Error | undefined): void {
    if (this.failure) return;
    this.failure = reason ?? new CsError('ERR_BAD_HANDLE', 'the channel is closed: open it again.');
    this.carrier.close();
    for (const stream of [...this.streams]) stream.end(reason);
    for (const message of this.sent) message?.reject(this.failure);
    this.sent.length = 0;
    this.hasEnded(reason);
  }

  private take(count: number): void {
    const { events, inbox } = this.carrier;
    for (let i = 0, at = 0; i < count && !this.failure; i++, at += DIRECT_EVENT_FIELDS) {
      const kind = events[at];
      const nodeId = events[at + 1]! >>> 0;
      if (kind === DIRECT_EVENT.message) {
        const start = events[at + 3]!;
        this.emit({ kind: 'message', nodeId, data: Buffer.from(inbox.subarray(start, start + events[at + 4]!)) });
      } else if (kind === DIRECT_EVENT.joined) {
        this.present.add(nodeId);
        this.emit({ kind: 'joined', nodeId });
      } else if (kind === DIRECT_EVENT.left) {
        this.present.delete(nodeId);
        this.emit({ kind: 'left', nodeId });
      } else {
        this.settleSend(events[at + 2]!, kind === DIRECT_EVENT.delivered);
      }
    }
  }

  private settleSend(tag: number, isDelivered: boolean): void {
    const message = this.sent[tag];
    if (message === undefined) return;
    this.sent[tag] = undefined;
    this.freeTags.push(tag);
    if (isDelivered) message.resolve();
    else if (this.present.has(message.nodeId)) message.reject(this.timeoutError(message.nodeId));
    else message.reject(this.absentError(message.nodeId));
  }

  private timeoutError(nodeId: number): CsError {
    return new CsError(
      'ERR_TIMEOUT',
      `node ${nodeId} did not answer in time: it may have the message, but will not receive it later. Check that UDP reaches it.`,
    );
  }

  private absentError(nodeId: number): CsError {
    return new CsError(
      'ERR_NOT_EXIST',
      `no program on node ${nodeId} has "${this.name}" open: wait for its "joined" event.`,
    );
  }

  private emit(event: DirectEvent): void {
    for (const stream of this.streams) stream.push(event);
    this.listener?.(event);
  }
}
