import type { Timer } from '../../base/clock.js';
import { isStarting } from '../../base/errors.js';
import { ClusterError } from '../protocol/cluster-error.js';
import type { LibraryBindings } from '../ais/library.js';
import { Channel, type ChannelListener } from './channel.js';
import { causeOf, connectError } from './errors.js';

const FIRST_DELAY_MS = 10;
const MAX_DELAY_MS = 250;
/** Each attempt sets up a whole connection to a node that the client then rejects. */
const REJECTED_DELAY_MS = 1000;
/** A daemon that is opening or closing its sockets seems to lack a service for a moment. */
const MAX_REFUSALS = 6;

/** Keeps a channel to a service open. The listener's `lost` is also called for each attempt that fails. */
export class Connector {
  channel: Channel | undefined;
  private readonly timer: Timer;
  private delayMs = FIRST_DELAY_MS;
  private cause = 'the node does not answer: see its log';
  private opening:
    | { resolve(): void; reject(thrown: unknown): void; isPatient: boolean; errorOf: typeof connectError }
    | undefined;
  private refusals = 0;
  private isClosed = false;

  constructor(
    private readonly service: string,
    private readonly bindings: LibraryBindings,
    private readonly listener: ChannelListener,
  ) {
    this.timer = bindings.clock.timer(() => void this.connect());
  }

  /** Resolves at the first `established`. With a timeout it waits only for a node that is starting, so that a mistake shows at once. */
  async open(timeoutMs: number, signal: AbortSignal | undefined, errorOf = connectError): Promise<void> {
    signal?.throwIfAborted();
    const aborted = (): void => this.opening?.reject(signal!.reason);
    const timer = this.bindings.clock.timer(() =>
      this.opening?.reject(new ClusterError('UNAVAILABLE', `no connection after ${timeoutMs} ms: ${this.cause}`)),
    );
    signal?.addEventListener('abort', aborted);
    if (timeoutMs < Infinity) timer.start(timeoutMs);
    try {
      await new Promise<void>((resolve, reject) => {
        this.opening = { resolve, reject, errorOf, isPatient: timeoutMs === Infinity };
        this.refusals = 0;
        this.timer.stop();
        void this.connect();
      });
    } finally {
      this.opening = undefined;
      signal?.removeEventListener('abort', aborted);
      timer.stop();
    }
  }

  /** The node has answered on the present channel. */
  established(): void {
    this.delayMs = FIRST_DELAY_MS;
    this.opening?.resolve();
  }

  /** The present channel leads to the wrong node. */
  reject(reason: string): void {
    this.channel?.close();
    this.delayMs = REJECTED_DELAY_MS;
    this.lost(new ClusterError('UNAVAILABLE', reason));
  }

  close(): void {
    this.isClosed = true;
    this.timer.stop();
    this.channel?.close();
  }

  private async connect(): Promise<void> {
    try {
      const connection = await this.bindings.connect(this.service);
      if (this.isClosed) return connection.close();
      this.channel = new Channel(connection, { ...this.listener, lost: (reason) => this.lost(reason) });
    } catch (thrown) {
      return this.lost(thrown);
    }
    this.channel.open();
  }

  private lost(thrown: unknown): void {
    if (this.isClosed) return;
    this.channel = undefined;
    this.cause = causeOf(thrown);
    const error = this.opening?.errorOf(thrown);
    this.refusals = error?.code === 'UNAVAILABLE' ? 0 : this.refusals + 1;
    if (this.opening?.isPatient ? this.refusals >= MAX_REFUSALS : !isStarting(thrown)) this.opening?.reject(error);
    this.timer.start(this.delayMs);
    this.delayMs = Math.min(MAX_DELAY_MS, 2 * this.delayMs);
    this.listener.lost(thrown);
  }
}
