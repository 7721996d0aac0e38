import type { SaError, SaName, SaTime } from 'chorale/sdk/library';
import type { QueueGroupNotificationBuffer } from './group-tracking.js';
import type { ReceivedMessage } from './message.js';
import type { MsgQueue } from './msg-queue.js';
import type { SendingState } from './protocol.js';

/** SaMsgCallbacksT. `error` is undefined for SA_AIS_OK. */
export interface MsgCallbacks {
  /** saMsgQueueOpenCallback. */
  queueOpen(invocation: bigint, queue: MsgQueue | undefined, error: SaError | undefined): void;
  /** saMsgQueueGroupTrackCallback. */
  queueGroupTrack(
    groupName: SaName,
    buffer: QueueGroupNotificationBuffer,
    numberOfMembers: number,
    error: SaError | undefined,
  ): void;
  /** saMsgMessageDeliveredCallback. */
  messageDelivered(invocation: bigint, error: SaError | undefined): void;
  /** saMsgMessageReceivedCallback: a message is available. Called once per message. */
  messageReceived(queue: MsgQueue): void;
}

/** SaMsgQueueUsageT. */
export interface QueueUsage {
  /** The capacity of this priority's area, in bytes. */
  readonly queueSize: number;
  /** Bytes used by queued messages. */
  readonly queueUsed: number;
  readonly numberOfMessages: number;
}

/** SaMsgQueueStatusT. */
export interface QueueStatus {
  readonly sendingState: SendingState;
  readonly creationFlags: number;
  readonly retentionTime: SaTime;
  /** The time of the last close; 0n while the queue is open. */
  readonly closeTime: SaTime;
  /** By priority. */
  readonly usage: readonly QueueUsage[];
}

/** The result of saMsgMessageSendReceive. */
export interface SendReceiveResult {
  readonly message: ReceivedMessage;
  readonly replySendTime: SaTime;
}
