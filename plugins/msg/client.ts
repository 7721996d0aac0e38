import { counterStart, nextNumber } from 'chorale/sdk/internal';
import {
  AisHandle,
  AisLibrary,
  B_01_01,
  HandleType,
  SaError,
  checkBuffer,
  checkFlags,
  daemonBindings,
  fillBuffer,
  invalid,
  nameBytes,
  nameKey,
  readTrackFlags,
  type LibraryOptions,
  type Operation,
  type SaName,
  type SaTime,
  type Session,
  type TrackMode,
} from 'chorale/sdk/library';
import {
  changesOf,
  notificationsOf,
  type QueueGroupNotification,
  type QueueGroupNotificationBuffer,
} from './group-tracking.js';
import {
  attributesOf,
  capacityOf,
  contentOf,
  messageOf,
  nameOf,
  tooSmall,
  type MessageBuffer,
  type MsgMessageInput,
  type QueueCreationAttributes,
} from './message.js';
import type { GroupView, OpenRequest } from './messages.proto.js';
import { MsgQueue } from './msg-queue.js';
import {
  AckFlags,
  GroupChange,
  GroupPolicy,
  LimitId,
  MAX_MESSAGE_BYTES,
  OpenFlags,
  Operations,
  SERVICE,
  SendingState,
  groupChanged,
  lost,
  received,
  revoked,
} from './protocol.js';
import type { MsgCallbacks, QueueStatus, SendReceiveResult } from './types.js';

export { TrackFlags } from 'chorale/sdk/library';
export { groupBuffer } from './group-tracking.js';
export type { QueueGroupMember, QueueGroupNotification, QueueGroupNotificationBuffer } from './group-tracking.js';
export type {
  MessageBuffer,
  MsgMessage,
  MsgMessageInput,
  QueueCreationAttributes,
  ReceivedMessage,
} from './message.js';
export type { MessageGetResult } from './message-get.js';
export { MsgQueue } from './msg-queue.js';
export type { MsgCallbacks, QueueStatus, QueueUsage, SendReceiveResult } from './types.js';
export {
  AckFlags,
  CreationFlags,
  GroupChange,
  GroupPolicy,
  LimitId,
  MAX_MESSAGE_BYTES,
  MessagePriority,
  OpenFlags,
  SendingState,
} from './protocol.js';

const QUEUE = new HandleType<MsgQueue>('message queue');

/** The Message Service library, B.01.01. `initialize` returns handles. */
export class MsgLibrary extends AisLibrary<MsgCallbacks, Msg> {
  /** Selects a local daemon by `{ instance: 'a' }` or `{ path }`, like `connect`; without options, the default daemon. */
  constructor(options: LibraryOptions = {}) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Msg(session) },
      daemonBindings(options),
    );
  }
}

/** A handle of the Message library (SaMsgHandleT). Methods reject with an SaError; the `...Async` methods throw it. */
export class Msg extends AisHandle<MsgCallbacks> {
  private lastNumber: number;
  /** The numbers of the `messageSendReceive` calls that wait. */
  readonly #requests = new Set<number>();
  #hasConfirmed = false;
  private readonly queues = new Map<number, MsgQueue>();
  /** The tracked groups, by the key of the name. */
  private readonly tracking = new Map<string, TrackMode>();

  constructor(session: Session<MsgCallbacks>) {
    super(session);
    this.lastNumber = counterStart(session.library.bindings);
    this.onNotice(received, ({ queue: number }) => {
      const { messageReceived } = this.callbacks;
      const queue = this.queues.get(number);
      if (messageReceived && queue) this.queue(() => messageReceived(queue), { valid: () => queue.isOpen });
    });
    this.onNotice(groupChanged, (change) => {
      const mode = this.tracking.get(nameKey(change.name));
      if (change.deleted) this.tracking.delete(nameKey(change.name));
      const members = change.changes.filter((one) => one.change !== GroupChange.REMOVED).length;
      if (mode !== undefined) this.show(nameOf(change.name), change.policy, changesOf(change, mode), members);
    });
    this.onNotice(revoked, ({ queue }) => this.queues.get(queue)?.revoked());
    this.onNotice(lost, ({ queue: number }) => {
      const queue = this.queues.get(number);
      if (queue === undefined) return;
      this.forget(queue);
      queue.ended();
    });
  }

  /** saMsgFinalize. Messages that were taken for calls that had timed out go back to their queues first. */
  override async finalize(): Promise<void> {
    this.check();
    const busy = [...this.queues.values()].filter((queue) => queue.holds);
    if (busy.length > 0) await Promise.allSettled(busy.map((queue) => this.release(queue)));
    // Closing may drop requests, and an unconfirmed message would return. This one has no effect, and its reply follows them.
    const request = { queue: 0, wait: 0, poll: false, takes: true };
    if (this.#hasConfirmed) await Promise.allSettled([this.call(Operations.unwait, request)]);
    await super.finalize();
  }

  /** saMsgLimitGet (B.03.01): a limit that is in force in the cluster. ERR_INVALID_PARAM for an unknown id. */
  async limitGet(limitId: LimitId): Promise<bigint> {
    if (!Object.values(LimitId).includes(limitId)) throw invalid(`there is no limit ${String(limitId)}; use LimitId`);
    const { bytes, queues, groups, groupQueues } = await this.call(Operations.trackStop, { name: new Uint8Array(0) });
    const limits = {
      [LimitId.MAX_PRIORITY_AREA_SIZE]: bytes,
      [LimitId.MAX_QUEUE_SIZE]: bytes,
      [LimitId.MAX_NUM_QUEUES]: queues,
      [LimitId.MAX_NUM_QUEUE_GROUPS]: groups,
      [LimitId.MAX_NUM_QUEUES_PER_GROUP]: groupQueues,
      [LimitId.MAX_MESSAGE_SIZE]: MAX_MESSAGE_BYTES,
      [LimitId.MAX_REPLY_SIZE]: MAX_MESSAGE_BYTES,
    };
    return BigInt(limits[limitId]);
  }

  /**
   * saMsgQueueOpen. With OpenFlags.CREATE and attributes, creates the queue if it does not exist. ERR_INVALID_PARAM, ERR_BAD_FLAGS;
   * ERR_INIT for RECEIVE_CALLBACK without the callback; ERR_TIMEOUT; ERR_NOT_EXIST; ERR_EXIST if it has other attributes; ERR_BUSY if
   * any process in the cluster has it open.
   */
  async queueOpen(
    name: SaName,
    creationAttributes: QueueCreationAttributes | null | undefined,
    openFlags: number,
    timeout: SaTime,
  ): Promise<MsgQueue> {
    const request = this.openRequest(name, creationAttributes, openFlags);
    this.checkOpen(openFlags);
    let queue: MsgQueue | undefined;
    await this.call(Operations.open, request, {
      timeout,
      arrived: () => {
        queue = this.opened(request.queue);
      },
      late: () => void this.insist(Operations.close, { queue: request.queue }),
    });
    return queue!;
  }

  /** saMsgQueueOpenAsync: the callback receives the queue. Throws ERR_INIT without that callback. */
  queueOpenAsync(
    invocation: bigint,
    name: SaName,
    creationAttributes: QueueCreationAttributes | null | undefined,
    openFlags: number,
  ): void {
    const request = this.openRequest(name, creationAttributes, openFlags);
    this.checkOpen(openFlags);
    const callback = this.needed('queueOpen');
    this.start(Operations.open, request, ({ error }) => {
      const queue = error === undefined ? this.opened(request.queue) : undefined;
      this.queue(() => callback(invocation, queue, error));
    });
  }

  /** The open queue with this handle. Throws ERR_BAD_HANDLE. */
  queueAt(handle: bigint): MsgQueue {
    this.check();
    const queue = this.handles.get(QUEUE, handle);
    queue.check();
    return queue;
  }

  /** saMsgQueueStatusGet. ERR_NOT_EXIST. */
  async queueStatusGet(name: SaName): Promise<QueueStatus> {
    const { attributes, closeTime, usage } = await this.call(Operations.status, { name: nameBytes(name) });
    const { flags, size, retention } = attributes!;
    return {
      sendingState: SendingState.AVAILABLE,
      creationFlags: flags,
      retentionTime: retention,
      closeTime,
      usage: usage.map(({ used, messages }, priority) => ({
        queueSize: size[priority]!,
        queueUsed: used,
        numberOfMessages: messages,
      })),
    };
  }

  /** saMsgQueueUnlink: frees the name at once; a process that has the queue open can continue to read. ERR_NOT_EXIST. */
  async queueUnlink(name: SaName): Promise<void> {
    await this.call(Operations.unlink, { name: nameBytes(name) });
  }

  /** saMsgQueueGroupCreate. ERR_EXIST for the name of a group or a queue. */
  async queueGroupCreate(groupName: SaName, policy: GroupPolicy): Promise<void> {
    const name = nameBytes(groupName);
    if (!Object.values<number>(GroupPolicy).includes(policy))
      throw invalid(`${String(policy)} is not a queue group policy: use 1 to 4`);
    await this.call(Operations.groupCreate, { name, policy });
  }

  /** saMsgQueueGroupInsert. ERR_NOT_EXIST for either name, ERR_EXIST. */
  async queueGroupInsert(groupName: SaName, queueName: SaName): Promise<void> {
    await this.call(Operations.groupInsert, { name: nameBytes(groupName), queue: nameBytes(queueName) });
  }

  /** saMsgQueueGroupRemove. ERR_NOT_EXIST if the queue is not a member. */
  async queueGroupRemove(groupName: SaName, queueName: SaName): Promise<void> {
    await this.call(Operations.groupRemove, { name: nameBytes(groupName), queue: nameBytes(queueName) });
  }

  /** saMsgQueueGroupDelete: the member queues are not deleted. ERR_NOT_EXIST. */
  async queueGroupDelete(groupName: SaName): Promise<void> {
    await this.call(Operations.groupDelete, { name: nameBytes(groupName) });
  }

  /**
   * saMsgQueueGroupTrack. With CURRENT, the members are written to `buffer` or, without one, passed to the callback. With CHANGES or
   * CHANGES_ONLY, the callback receives each later change until `queueGroupTrackStop`. ERR_BAD_FLAGS; ERR_INVALID_PARAM for a buffer
   * of no capacity; ERR_INIT; ERR_NOT_EXIST; ERR_NO_SPACE: `numberOfItems` is the required capacity, and tracking does not start.
   */
  async queueGroupTrack(
    groupName: SaName,
    trackFlags: number,
    buffer?: QueueGroupNotificationBuffer | null,
  ): Promise<void> {
    const name = nameBytes(groupName);
    const { current, mode } = readTrackFlags(trackFlags);
    const target = current ? (buffer ?? undefined) : undefined;
    if (target !== undefined) checkBuffer(target);
    this.check();
    if (mode !== undefined || (current && target === undefined)) this.needed('queueGroupTrack');
    const arrived = (view: GroupView): void => {
      const { length } = view.members;
      if (length <= (target?.capacity ?? Infinity) && mode !== undefined) this.tracking.set(nameKey(name), mode);
      if (current && target === undefined) this.show(groupName, view.policy, notificationsOf(view), length);
    };
    const view = await this.call(Operations.track, { name, changes: mode !== undefined }, { arrived });
    if (target === undefined) return;
    fillBuffer(target, notificationsOf(view));
    target.queueGroupPolicy = view.policy as GroupPolicy;
  }

  /** saMsgQueueGroupTrackStop. ERR_NOT_EXIST if this handle does not track the group. */
  async queueGroupTrackStop(groupName: SaName): Promise<void> {
    const name = nameBytes(groupName);
    this.check();
    if (!this.tracking.delete(nameKey(name)))
      throw new SaError(
        'ERR_NOT_EXIST',
        'this handle does not track the group; start tracking with queueGroupTrack and CHANGES',
      );
    await this.call(Operations.trackStop, { name });
  }

  /**
   * saMsgMessageSend: resolves when all live nodes have the message in the queue, or in a queue of the group. ERR_INVALID_PARAM,
   * ERR_TOO_BIG; ERR_TIMEOUT; ERR_NOT_EXIST; ERR_QUEUE_FULL; ERR_QUEUE_NOT_AVAILABLE for an empty group.
   */
  async messageSend(destination: SaName, message: MsgMessageInput, timeout: SaTime): Promise<void> {
    const request = { destination: nameBytes(destination), content: contentOf(message) };
    await this.call(Operations.send, request, { timeout });
  }

  /** saMsgMessageSendAsync: with MESSAGE_DELIVERED_ACK, the callback receives the result; ERR_INIT without that callback. */
  messageSendAsync(invocation: bigint, destination: SaName, message: MsgMessageInput, ackFlags: number): void {
    const request = { destination: nameBytes(destination), content: contentOf(message) };
    this.startAcknowledged(Operations.send, request, invocation, ackFlags);
  }

  /**
   * saMsgMessageSendReceive: sends, then waits for the reply, both within `timeout`. The errors of `messageSend`; ERR_INVALID_PARAM
   * for a broadcast group; ERR_NO_SPACE if the reply is larger than `buffer`.
   */
  async messageSendReceive(
    destination: SaName,
    message: MsgMessageInput,
    timeout: SaTime,
    buffer?: MessageBuffer | null,
  ): Promise<SendReceiveResult> {
    const number = this.number();
    const content = contentOf(message);
    const request = { destination: nameBytes(destination), content, request: number, ...capacityOf(buffer) };
    this.#requests.add(number);
    try {
      const { content: reply, time, needed } = await this.call(Operations.sendReceive, request, { timeout });
      if (needed !== undefined) throw tooSmall(buffer, needed);
      return { message: messageOf(reply!, buffer), replySendTime: time };
    } catch (thrown) {
      // A later reply then fails with ERR_NOT_EXIST.
      if (timeout > 0n && (thrown as SaError).spec === 'SA_AIS_ERR_TIMEOUT')
        this.callIgnoringResult(Operations.giveUp, { request: number });
      throw thrown;
    } finally {
      this.#requests.delete(number);
    }
  }

  /**
   * saMsgMessageReply: replies, once, to the message with this sender id. ERR_INVALID_PARAM, also for 0n; ERR_NOT_EXIST if the sender
   * is not waiting; ERR_NO_SPACE if the reply is larger than the sender's buffer; ERR_TIMEOUT.
   */
  async messageReply(replyMessage: MsgMessageInput, senderId: bigint, timeout: SaTime): Promise<void> {
    const request = { content: contentOf(replyMessage), senderId: checkedSender(senderId) };
    await this.call(Operations.reply, request, { timeout });
  }

  /** saMsgMessageReplyAsync: with MESSAGE_DELIVERED_ACK, the callback receives the result; ERR_INIT without that callback. */
  messageReplyAsync(invocation: bigint, replyMessage: MsgMessageInput, senderId: bigint, ackFlags: number): void {
    const request = { content: contentOf(replyMessage), senderId: checkedSender(senderId) };
    this.startAcknowledged(Operations.reply, request, invocation, ackFlags);
  }

  /** @internal See MsgQueue. */
  async closeQueue(queue: MsgQueue): Promise<void> {
    this.check();
    this.forget(queue);
    const { number } = queue;
    for (const message of await queue.leftOver()) await this.insist(Operations.giveBack, { queue: number, message });
    await this.call(Operations.close, { queue: number });
  }

  /** @internal See MsgQueue. */
  async setRetention({ number: queue }: MsgQueue, retention: SaTime): Promise<void> {
    await this.call(Operations.retentionSet, { queue, retention });
  }

  private startAcknowledged<Q>(
    operation: Operation<Q, object>,
    request: Q,
    invocation: bigint,
    ackFlags: number,
  ): void {
    checkFlags(ackFlags, AckFlags.MESSAGE_DELIVERED_ACK);
    this.check();
    const callback = ackFlags === 0 ? undefined : this.needed('messageDelivered');
    this.start(operation, request, ({ error }) => {
      if (callback) this.queue(() => callback(invocation, error));
    });
  }

  private show(groupName: SaName, policy: number, notification: QueueGroupNotification[], members: number): void {
    const buffer = { queueGroupPolicy: policy as GroupPolicy, numberOfItems: notification.length, notification };
    const { queueGroupTrack } = this.callbacks;
    if (queueGroupTrack) this.queue(() => queueGroupTrack(groupName, buffer, members, undefined));
  }

  private openRequest(
    name: SaName,
    attributes: QueueCreationAttributes | null | undefined,
    flags: number,
  ): OpenRequest {
    const bytes = nameBytes(name);
    checkFlags(flags, OpenFlags.CREATE | OpenFlags.RECEIVE_CALLBACK | OpenFlags.EMPTY);
    const isGiven = attributes !== undefined && attributes !== null;
    if (((flags & OpenFlags.CREATE) !== 0) !== isGiven)
      throw invalid('pass creation attributes if and only if CREATE is set');
    const request = { queue: this.number(), name: bytes, flags };
    return isGiven ? { ...request, create: attributesOf(attributes) } : request;
  }

  private checkOpen(flags: number): void {
    this.check();
    if ((flags & OpenFlags.RECEIVE_CALLBACK) !== 0) this.needed('messageReceived');
  }

  private opened(number: number): MsgQueue {
    const queue = new MsgQueue(this, number, {
      after: (milliseconds, run) => {
        const timer = this.clock.timer(run);
        timer.start(milliseconds);
        return () => timer.stop();
      },
      wait: async (wait, poll, delivery) => {
        const limit = delivery?.capacity === undefined ? {} : { capacity: delivery.capacity };
        const takes = delivery !== undefined;
        const { ready, taken } = await this.call(Operations.wait, { queue: number, wait, poll, takes, ...limit });
        if (takes) delivery.taken = taken;
        return ready;
      },
      unwait: (wait, takes = false) =>
        this.callIgnoringResult(Operations.unwait, { queue: number, wait, poll: false, takes }),
      take: (capacity) =>
        this.call(Operations.take, {
          queue: number,
          confirms: true,
          ...(capacity === undefined ? {} : { capacity }),
        }),
      hold: ({ owner, call }) => void this.insist(Operations.giveBack, { queue: number, held: { owner, call } }),
      got: ({ owner, call }) => {
        this.#hasConfirmed = true;
        return this.sendUnanswered(Operations.got, { queue: number, read: { owner, call } });
      },
      confirm: ({ owner, call }) => this.insist(Operations.giveBack, { queue: number, read: { owner, call } }),
    });
    queue.registered(this.open(QUEUE, queue, () => queue.ended(true)));
    this.queues.set(number, queue);
    return queue;
  }

  /** Closes a queue explicitly if it has undelivered messages to return; otherwise finalizing the handle closes it. */
  private async release(queue: MsgQueue): Promise<void> {
    queue.ended();
    await queue.settled();
    if (queue.holds) await this.closeQueue(queue);
  }

  private forget(queue: MsgQueue): void {
    this.queues.delete(queue.number);
    this.closed(queue.handle);
  }

  private callIgnoringResult<Q>(operation: Operation<Q, unknown>, request: Q): void {
    this.call(operation, request).catch(() => undefined);
  }

  private number(): number {
    const has = (number: number): boolean => this.queues.has(number) || this.#requests.has(number);
    return (this.lastNumber = nextNumber(this.lastNumber, { has }));
  }
}

function checkedSender(senderId: bigint): bigint {
  if (typeof senderId === 'bigint' && senderId > 0n && senderId < 2n ** 64n) return senderId;
  throw invalid('pass the nonzero sender id of a message that expects a reply');
}
