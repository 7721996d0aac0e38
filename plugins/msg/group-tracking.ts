import type { SaName, TrackBuffer, TrackMode } from 'chorale/sdk/library';
import { nameOf } from './message.js';
import type { GroupChanged, GroupView } from './messages.proto.js';
import { GroupChange, SendingState, type GroupPolicy } from './protocol.js';

/** SaMsgQueueGroupMemberT. */
export interface QueueGroupMember {
  readonly queueName: SaName;
  readonly sendingState: SendingState;
}

/** SaMsgQueueGroupNotificationT. */
export interface QueueGroupNotification {
  readonly member: QueueGroupMember;
  readonly change: GroupChange;
}

/** SaMsgQueueGroupNotificationBufferT. `capacity` limits the number of entries. */
export interface QueueGroupNotificationBuffer extends TrackBuffer<QueueGroupNotification> {
  /** 0 once the group is deleted. */
  queueGroupPolicy: GroupPolicy | 0;
}

/** An empty buffer for `queueGroupTrack`, with `capacity` entries or unlimited. */
export function groupBuffer(capacity?: number): QueueGroupNotificationBuffer {
  return { queueGroupPolicy: 0, numberOfItems: 0, notification: [], ...(capacity === undefined ? {} : { capacity }) };
}

/** The notifications of a change that a tracker with this mode gets. */
export function changesOf({ changes }: GroupChanged, mode: TrackMode): QueueGroupNotification[] {
  const wanted = changes.filter(({ change }) => mode === 'changes' || change !== GroupChange.NO_CHANGE);
  return wanted.map(({ queue, change }) => notificationOf(queue, change as GroupChange));
}

export function notificationsOf({ members }: GroupView): QueueGroupNotification[] {
  return members.map((member) => notificationOf(member, GroupChange.NO_CHANGE));
}

function notificationOf(queue: Uint8Array, change: GroupChange): QueueGroupNotification {
  return { member: { queueName: nameOf(queue), sendingState: SendingState.AVAILABLE }, change };
}
