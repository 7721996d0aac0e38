import type { LibraryBindings, SaName, SaTime } from 'chorale/sdk';
import { SendingState, TrackFlags, type GroupChange, type GroupPolicy, type MessageBuffer, type MessageGetResult, type Msg, type MsgCallbacks, type MsgMessage, type MsgQueue, type QueueCreationAttributes, type QueueGroupNotification, type QueueGroupNotificationBuffer, type QueueStatus, type ReceivedMessage, type SendReceiveResult } from '../../../../plugins/msg/index.js';
import { CHandle, CLibrary, errorOf, type Caller, type CSession } from './handle.js';
import { address, array, as, dataBlock, empty, made, name, nameBlock, size, struct, time, u32, u64, u8, type Block, type Layout } from './memory.js';
import { puppet } from './puppet.js';
import { TrackedBuffer, entriesAt, pointed } from './track.js';

const PRIORITIES = 4;
const decoder = new TextDecoder();

/** SaMsgQueueCreationAttributesT. */
const attributes = struct<QueueCreationAttributes>({
  creationFlags: u32,
  size: array(size, PRIORITIES),
  retentionTime: time,
});
const usage = struct({ queueSize: size, queueUsed: size, numberOfMessages: u32 });
const status = struct({ creationFlags: u32, retentionTime: time, closeTime: time, usage: array(usage, PRIORITIES) });
/** SaMsgMessageT. */
const message = struct({ type: u32, version: u32, size, senderName: address, data: address, priority: u8 });
/** SaMsgQueueGroupNotificationT. */
const notification: Layout<QueueGroupNotification> = as(struct({ queueName: name, change: u32 }), (read) => ({
  member: { queueName: decoder.decode(read.queueName), sendingState: SendingState.AVAILABLE },
  change: read.change as GroupChange,
}));
const buffer = struct({ numberOfItems: u32, notification: address, queueGroupPolicy: u32 });

function attributesBlock(given: QueueCreationAttributes | null | undefined): Block | null {
  return given ? made(attributes, given) : null;
}

function messageBlock(given: MsgMessage | null | undefined): Block | null {
  if (!given) return null;
  const { type = 0, version = 0, priority = 3, senderName, data } = given;
  const block = made(message, { type, version, size: data?.length ?? 0, priority, senderName: 0n, data: 0n });
  block.point(message.at.senderName, nameBlock(senderName));
  block.point(message.at.data, dataBlock(data));
  return block;
}

/** An SaMsgMessageT for the library to fill: with room for the data, or without. */
class Received {
  readonly block = empty(message);
  private readonly sender = empty(name);
  private readonly room: Block | null;

  constructor(private readonly given: MessageBuffer | null | undefined) {
    this.room = dataBlock(given?.data);
    this.block.view.setBigUint64(message.at.size, BigInt(given?.data?.length ?? 0), true);
    this.block.point(message.at.senderName, this.sender);
    this.block.point(message.at.data, this.room);
  }

  /** Also when there was no room: how much is needed. */
  sized(): void {
    if (this.given) this.given.size = message.read(this.block.view, 0).size;
  }

  get message(): ReceivedMessage {
    const { type, version, priority, size: length, data } = message.read(this.block.view, 0);
    const senderName = decoder.decode(name.read(this.sender.view, 0));
    return { type, version, priority, senderName, data: this.data(data, length) };
  }

  private data(at: bigint, length: number): Uint8Array {
    if (this.room !== null) {
      this.given!.data!.set(this.room.bytes);
      return this.given!.data!.subarray(0, length);
    }
    const copy = new Uint8Array(puppet().peek(at, length).buffer);
    puppet().direct('free', at);
    return copy;
  }
}

/** SaMsgQueueHandleT. */
class CMsgQueue implements Pick<MsgQueue, 'handle' | 'messageGet' | 'messageCancel' | 'close'> {
  constructor(
    private readonly msg: CMsg,
    private readonly caller: Caller,
    readonly handle: bigint,
  ) {}

  async messageGet(timeout: SaTime, given?: MessageBuffer | null): Promise<MessageGetResult> {
    const [received, sendTime, senderId] = [new Received(given), empty(time), empty(u64)];
    try {
      await this.caller.wait('MessageGet', this.handle, received.block, sendTime, senderId, timeout);
    } finally {
      received.sized();
    }
    return {
      message: received.message,
      sendTime: time.read(sendTime.view, 0),
      senderId: u64.read(senderId.view, 0),
    };
  }

  messageCancel(): Promise<void> {
    return this.caller.wait('MessageCancel', this.handle);
  }

  async close(): Promise<void> {
    await this.caller.wait('QueueClose', this.handle);
    this.msg.closed(this.handle);
  }
}

const OPENED = 'callback_3_0';
const TRACKED = 'callback_4_0';
const DELIVERED = 'callback_2_0';
const RECEIVED = 'callback_1_0';

/** SaMsgHandleT. */
class CMsg
  extends CHandle<MsgCallbacks>
  implements Pick<
    Msg,
    | 'queueOpenAsync'
    | 'queueStatusGet'
    | 'queueUnlink'
    | 'queueGroupCreate'
    | 'queueGroupInsert'
    | 'queueGroupRemove'
    | 'queueGroupDelete'
    | 'queueGroupTrack'
    | 'queueGroupTrackStop'
    | 'messageSend'
    | 'messageSendAsync'
    | 'messageSendReceive'
    | 'messageReply'
    | 'messageReplyAsync'
  >
{
  async queueOpen(
    queueName: SaName,
    creationAttributes: QueueCreationAttributes | null | undefined,
    openFlags: number,
    timeout: SaTime,
  ): Promise<CMsgQueue> {
    const [given, handle] = [attributesBlock(creationAttributes), empty(u64)];
    await this.caller.wait('QueueOpen', this.handle, nameBlock(queueName), given, openFlags, timeout, handle);
    return this.queueAt(u64.read(handle.view, 0));
  }

  queueOpenAsync(
    invocation: bigint,
    queueName: SaName,
    creationAttributes: QueueCreationAttributes | null | undefined,
    openFlags: number,
  ): void {
    const given = attributesBlock(creationAttributes);
    return this.caller.ask('QueueOpenAsync', this.handle, invocation, nameBlock(queueName), given, openFlags);
  }

  queueAt(handle: bigint): CMsgQueue {
    return this.object(handle, () => new CMsgQueue(this, this.caller, handle));
  }

  async queueStatusGet(queueName: SaName): Promise<QueueStatus> {
    const block = empty(status);
    await this.caller.wait('QueueStatusGet', this.handle, nameBlock(queueName), block);
    return { ...status.read(block.view, 0), sendingState: SendingState.AVAILABLE };
  }

  queueUnlink(queueName: SaName): Promise<void> {
    return this.caller.wait('QueueUnlink', this.handle, nameBlock(queueName));
  }

  queueGroupCreate(groupName: SaName, policy: GroupPolicy): Promise<void> {
    return this.caller.wait('QueueGroupCreate', this.handle, nameBlock(groupName), policy);
  }

  queueGroupInsert(groupName: SaName, queueName: SaName): Promise<void> {
    return this.caller.wait('QueueGroupInsert', this.handle, nameBlock(groupName), nameBlock(queueName));
  }

  queueGroupRemove(groupName: SaName, queueName: SaName): Promise<void> {
    return this.caller.wait('QueueGroupRemove', this.handle, nameBlock(groupName), nameBlock(queueName));
  }

  queueGroupDelete(groupName: SaName): Promise<void> {
    return this.caller.wait('QueueGroupDelete', this.handle, nameBlock(groupName));
  }

  async queueGroupTrack(
    groupName: SaName,
    trackFlags: number,
    given?: QueueGroupNotificationBuffer | null,
  ): Promise<void> {
    const tracked = given ? new TrackedBuffer(buffer, notification, given.capacity) : null;
    try {
      const block = tracked?.block ?? null;
      await this.caller.wait('QueueGroupTrack', this.handle, nameBlock(groupName), trackFlags, block);
    } finally {
      if (given) given.numberOfItems = tracked!.head.numberOfItems;
    }
    if (!given || (trackFlags & TrackFlags.CURRENT) === 0) return;
    given.queueGroupPolicy = tracked!.head.queueGroupPolicy as GroupPolicy;
    given.notification = tracked!.entries();
  }

  queueGroupTrackStop(groupName: SaName): Promise<void> {
    return this.caller.wait('QueueGroupTrackStop', this.handle, nameBlock(groupName));
  }

  messageSend(destination: SaName, sent: MsgMessage, timeout: SaTime): Promise<void> {
    return this.caller.wait('MessageSend', this.handle, nameBlock(destination), messageBlock(sent), timeout);
  }

  messageSendAsync(invocation: bigint, destination: SaName, sent: MsgMessage, ackFlags: number): void {
    const to = nameBlock(destination);
    return this.caller.ask('MessageSendAsync', this.handle, invocation, to, messageBlock(sent), ackFlags);
  }

  async messageSendReceive(
    destination: SaName,
    sent: MsgMessage,
    timeout: SaTime,
    given?: MessageBuffer | null,
  ): Promise<SendReceiveResult> {
    const [received, replyTime] = [new Received(given), empty(time)];
    const to = nameBlock(destination);
    try {
      const blocks = [messageBlock(sent), received.block, replyTime] as const;
      await this.caller.wait('MessageSendReceive', this.handle, to, ...blocks, timeout);
    } finally {
      received.sized();
    }
    return { message: received.message, replySendTime: time.read(replyTime.view, 0) };
  }

  messageReply(replyMessage: MsgMessage, senderId: bigint, timeout: SaTime): Promise<void> {
    const sender = senderId === null ? null : made(u64, senderId);
    return this.caller.wait('MessageReply', this.handle, messageBlock(replyMessage), sender, timeout);
  }

  messageReplyAsync(invocation: bigint, replyMessage: MsgMessage, senderId: bigint, ackFlags: number): void {
    const sender = made(u64, senderId);
    return this.caller.ask('MessageReplyAsync', this.handle, invocation, messageBlock(replyMessage), sender, ackFlags);
  }

  protected called(which: string, ...given: bigint[]): void {
    const [first, second, third, fourth] = given as [bigint, bigint, bigint, bigint];
    const { queueOpen, queueGroupTrack, messageDelivered, messageReceived } = this.callbacks;
    if (which === RECEIVED) messageReceived!(this.queueAt(first) as unknown as MsgQueue);
    else if (which === DELIVERED) messageDelivered!(first, errorOf(second));
    else if (which === OPENED) {
      const error = errorOf(third);
      queueOpen!(first, error ? undefined : (this.queueAt(second) as unknown as MsgQueue), error);
    } else if (which === TRACKED) {
      const { notification: entries, ...head } = pointed(buffer, second)!;
      const shown = {
        numberOfItems: head.numberOfItems,
        queueGroupPolicy: head.queueGroupPolicy as GroupPolicy,
        notification: entriesAt(notification, entries, head.numberOfItems),
      };
      queueGroupTrack!(decoder.decode(pointed(name, first)), shown, Number(BigInt.asUintN(32, third)), errorOf(fourth));
    }
  }
}

/** libSaMsg. */
export class CMsgLibrary extends CLibrary<MsgCallbacks, CMsg> {
  constructor(bindings: LibraryBindings) {
    super(
      'saMsg',
      [
        ['queueOpen', OPENED],
        ['queueGroupTrack', TRACKED],
        ['messageDelivered', DELIVERED],
        ['messageReceived', RECEIVED],
      ],
      bindings,
    );
  }

  protected create(session: CSession<MsgCallbacks>): CMsg {
    return new CMsg(session);
  }
}
