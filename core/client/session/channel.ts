import { concat } from '../../base/bytes.js';
import { CsError, CsErrorCode } from '../../base/errors.js';
import { RequestWriter, decodeEvent, type Operation } from '../protocol/operations.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { Events, FRAGMENT_BYTES, Requests } from '../protocol/sessions.js';
import { CallBatch, Output, type Call, type OutputEntry } from '../protocol/sessions.proto.js';

export interface ChannelListener {
  entries(entries: readonly OutputEntry[]): void;
  /** The node has refused a request, for this reason. */
  refused(reason: string): void;
  /** `isWritable` is true again. */
  writable(): void;
  /** Not called after `close`. */
  lost(reason: unknown): void;
}

const writer = new RequestWriter();
const decoder = new TextDecoder();

/** One connection to the node: it sends requests in order, and reassembles and acknowledges the output. */
export class Channel {
  private readonly unsent: Uint8Array[] = [];
  private readonly fragments: Uint8Array[] = [];
  private unacknowledged = 0;
  private isClosed = false;

  constructor(
    private readonly connection: ServiceConnection,
    private readonly listener: ChannelListener,
  ) {}

  /** A sender of much data waits while this is false. */
  get isWritable(): boolean {
    return this.unsent.length === 0 && !this.isClosed;
  }

  get isStream(): boolean {
    return this.connection.isStream === true;
  }

  open(): void {
    this.connection.onClose((reason) => this.lost(reason ?? new Error('the connection was closed')));
    this.connection.onEvent((message) => this.received(message));
    this.send(Requests.hello, {});
  }

  send<Q>(operation: Pick<Operation<Q, unknown>, 'id' | 'request'>, request: Q): void {
    if (this.isClosed) return;
    const message = writer.encode(operation, 0, request);
    if (this.unsent.length === 0 && this.offer(message)) return;
    this.unsent.push(message.slice());
  }

  /** Sends a batch that may be larger than a message of the connection. */
  sendCalls(operation: Operation<Uint8Array, unknown>, calls: Call[]): void {
    // Only a single call can exceed a fragment.
    if (calls[0]!.body.length <= FRAGMENT_BYTES) return this.send({ id: operation.id, request: CallBatch }, { calls });
    const bytes = CallBatch.encode({ calls });
    let at = 0;
    for (; bytes.length - at > 2 * FRAGMENT_BYTES; at += FRAGMENT_BYTES) {
      this.send(Requests.fragment, bytes.subarray(at, at + FRAGMENT_BYTES));
    }
    this.send(operation, at === 0 ? bytes : bytes.subarray(at));
  }

  poll(): void {
    this.connection.pollEvents?.();
  }

  close(): void {
    this.isClosed = true;
    this.connection.close();
  }

  /** Returns false if the message has to wait. */
  private offer(message: Uint8Array): boolean {
    try {
      this.connection.send(message);
    } catch (thrown) {
      if (!(thrown instanceof CsError)) throw thrown;
      if (thrown.code !== CsErrorCode.ERR_TRY_AGAIN) this.lost(thrown);
      // The connection's end is reported to its close listener.
      else this.connection.writable().then(this.drain, () => undefined);
      return false;
    }
    return true;
  }

  private readonly drain = (): void => {
    while (this.unsent.length > 0) {
      if (this.isClosed || !this.offer(this.unsent[0]!)) return;
      this.unsent.shift();
    }
    this.listener.writable();
  };

  private received(message: Uint8Array): void {
    if (this.isClosed) return;
    try {
      const event = decodeEvent(message);
      if (event.kind === 'notice') this.output(event.id === Events.last.id, event.body);
      else if (event.error !== CsErrorCode.OK) this.listener.refused(decoder.decode(event.body));
    } catch (thrown) {
      if ((thrown as Error).name !== 'MalformedMessage') throw thrown;
      this.lost(new Error(`the node sent a malformed message (${(thrown as Error).message})`));
    }
  }

  private output(isLast: boolean, bytes: Uint8Array): void {
    this.unacknowledged += bytes.length;
    if (this.unacknowledged >= FRAGMENT_BYTES) {
      this.send(Requests.received, { value: this.unacknowledged });
      this.unacknowledged = 0;
    }
    if (!isLast) return void this.fragments.push(bytes);
    const whole = this.fragments.length === 0 ? bytes : concat([...this.fragments.splice(0), bytes]);
    this.listener.entries(Output.view(whole).entries);
  }

  private lost(reason: Error): void {
    if (this.isClosed) return;
    this.close();
    this.listener.lost(reason);
  }
}
