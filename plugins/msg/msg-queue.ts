import { SaError, badHandle, type SaTime } from 'chorale/sdk/library';
import type { Msg } from './client.js';
import { MessageGets, type MessageGetResult, type ReadPort } from './message-get.js';
import { checkRetention, type MessageBuffer, type Taken } from './message.js';

/** A queue that this process has open (SaMsgQueueHandleT). */
export class MsgQueue {
  private id = 0n;
  private open = true;
  private readonly gets: MessageGets;

  /** @internal Created by `queueOpen`. */
  constructor(
    private readonly msg: Msg,
    /** @internal Identifies the queue handle to the service. */
    readonly number: number,
    port: ReadPort,
  ) {
    this.gets = new MessageGets(port);
  }

  /** The handle value, as accepted by `Msg.queueAt`. */
  get handle(): bigint {
    return this.id;
  }

  get isOpen(): boolean {
    return this.open;
  }

  /**
   * saMsgMessageGet: dequeues the oldest message of the highest priority, waiting for one if necessary. ERR_TIMEOUT, at once for an
   * empty queue if `timeout` is 0; ERR_NO_SPACE if `buffer` is too small: the message stays queued and `size` is the required size;
   * ERR_INTERRUPT after `messageCancel`; ERR_BAD_HANDLE if the queue is closed during the call; ERR_LIBRARY if the service is lost.
   */
  async messageGet(timeout: SaTime, buffer?: MessageBuffer | null): Promise<MessageGetResult> {
    this.check();
    // Awaited, so that an error's stack names this call.
    return await this.gets.get(timeout, buffer);
  }

  /** saMsgMessageCancel: fails all pending `messageGet` calls of this handle with ERR_INTERRUPT. ERR_NOT_EXIST if there are none. */
  async messageCancel(): Promise<void> {
    this.check();
    if (!this.gets.interrupt('cancelled')) throw new SaError('ERR_NOT_EXIST', 'no messageGet call is pending');
  }

  /** saMsgQueueRetentionTimeSet (B.03.01): sets how long the queue is retained after it is closed. ERR_INVALID_PARAM. */
  async retentionTimeSet(retentionTime: SaTime): Promise<void> {
    checkRetention(retentionTime);
    this.check();
    await this.msg.setRetention(this, retentionTime);
  }

  /** saMsgQueueClose: queued messages are retained as long as the queue is. ERR_BAD_HANDLE. */
  async close(): Promise<void> {
    this.check();
    this.ended();
    await this.msg.closeQueue(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.open) await this.close();
  }

  /** @internal */
  registered(handle: bigint): void {
    this.id = handle;
  }

  /** @internal Throws ERR_BAD_HANDLE once it is closed. */
  check(): void {
    if (!this.open) throw badHandle('message queue');
  }

  /** @internal The queue was closed or given to another owner, or the connection has ended. */
  ended(isDisconnected = false): void {
    this.open = false;
    // Pending calls then get the connection's error, or a message that has already arrived.
    if (!isDisconnected) this.gets.interrupt('closed');
  }

  /** @internal The service stops, and takes the unconfirmed messages back. */
  revoked(): void {
    this.gets.isRevoked = true;
  }

  /** @internal Whether a message must still be confirmed or returned to the service. */
  get holds(): boolean {
    return this.gets.holds;
  }

  /** @internal After `ended`, resolves when no request is outstanding. */
  settled(): Promise<void> {
    return this.gets.settled();
  }

  /** @internal Dequeued messages that never reached the program. */
  leftOver(): Promise<Taken[]> {
    return this.gets.leftOver();
  }
}
