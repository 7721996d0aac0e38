import { SERVICE_IDS, Nothing, invalid, local, notice, ordered } from 'chorale/sdk/library';
import {
  Answer,
  DeliverRequest,
  GiveBackRequest,
  GiveUpRequest,
  GotRequest,
  GroupChanged,
  GroupRequest,
  GroupView,
  LimitsReply,
  Lost,
  MemberRequest,
  NameRequest,
  OpenRequest,
  QueueRequest,
  Received,
  ReplyRequest,
  RetentionRequest,
  SendReceiveRequest,
  SendRequest,
  Status,
  TakeReply,
  TakeRequest,
  TrackRequest,
  WaitReply,
  WaitRequest,
} from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.msg, name: 'msg' } as const;

const safe = { safe: true };

/** Operations that other clients rely on use safe delivery: once answered, a node failure cannot undo them. */
export const Operations = {
  open: ordered(0, OpenRequest, Nothing, safe),
  close: ordered(1, QueueRequest, Nothing, safe),
  unlink: ordered(2, NameRequest, Nothing, safe),
  send: ordered(3, SendRequest, Nothing, safe),
  take: ordered(4, TakeRequest, TakeReply, safe),
  /** Returns a taken message, or confirms or holds it. */
  giveBack: ordered(5, GiveBackRequest, Nothing, {
    validate({ exited }) {
      if (exited !== undefined) throw invalid('only a node reports the exit of a reader');
    },
  }),
  /** Answered with the reply. */
  sendReceive: ordered(6, SendReceiveRequest, Answer, safe),
  giveUp: ordered(7, GiveUpRequest, Nothing),
  reply: ordered(8, ReplyRequest, Nothing, safe),
  groupCreate: ordered(9, GroupRequest, Nothing, safe),
  groupInsert: ordered(10, MemberRequest, Nothing, safe),
  groupRemove: ordered(11, MemberRequest, Nothing, safe),
  groupDelete: ordered(12, NameRequest, Nothing, safe),
  /** Sent by a node: sets one close time, for all nodes, on the queues whose owner was lost. */
  closedNow: ordered(13, Nothing, Nothing),
  /** Answered when a message is available for this reader, or with the message itself. */
  wait: local(14, WaitRequest, WaitReply),
  unwait: local(15, WaitRequest, Nothing),
  status: local(16, NameRequest, Status),
  track: local(17, TrackRequest, GroupView),
  /** With an empty name, it only asks for the limits. */
  trackStop: local(18, NameRequest, LimitsReply),
  retentionSet: ordered(19, RetentionRequest, Nothing, safe),
  /** Sent by a node on behalf of a client's `wait`. */
  deliver: ordered(20, DeliverRequest, WaitReply, safe),
  /** Never answered. The node forwards the confirmation with its next `deliver`, or after a short delay. */
  got: local(21, GotRequest, Nothing),
} as const;

export const received = notice(1, Received);
export const groupChanged = notice(2, GroupChanged);
export const lost = notice(3, Lost);
/** The service stops, and takes the queue's unconfirmed messages back: the library must not give them to its program. */
export const revoked = notice(4, QueueRequest);

/** SaMsgQueueCreationFlagsT, without SA_MSG_QUEUE_. */
export const CreationFlags = { PERSISTENT: 0x1 } as const;

/** SaMsgQueueOpenFlagsT, without SA_MSG_QUEUE_. */
export const OpenFlags = { CREATE: 0x1, RECEIVE_CALLBACK: 0x2, EMPTY: 0x4 } as const;

/** SaMsgAckFlagsT, without SA_MSG_. */
export const AckFlags = { MESSAGE_DELIVERED_ACK: 0x1 } as const;

/** SA_MSG_MESSAGE_..._PRIORITY. */
export const MessagePriority = { HIGHEST: 0, LOWEST: 3 } as const;
export const PRIORITIES = 4;

/** SaMsgQueueGroupPolicyT, without SA_MSG_QUEUE_GROUP_. */
export const GroupPolicy = { ROUND_ROBIN: 1, LOCAL_ROUND_ROBIN: 2, LOCAL_BEST_QUEUE: 3, BROADCAST: 4 } as const;
export type GroupPolicy = (typeof GroupPolicy)[keyof typeof GroupPolicy];

/** SaMsgQueueGroupChangesT, without SA_MSG_QUEUE_GROUP_. */
export const GroupChange = { NO_CHANGE: 1, ADDED: 2, REMOVED: 3, STATE_CHANGED: 4 } as const;
export type GroupChange = (typeof GroupChange)[keyof typeof GroupChange];

/** SaMsgQueueSendingStateT, without SA_MSG_QUEUE_. An existing queue is always AVAILABLE. */
export const SendingState = { UNAVAILABLE: 1, AVAILABLE: 2 } as const;
export type SendingState = (typeof SendingState)[keyof typeof SendingState];

/** SaMsgLimitIdT, without SA_MSG_ and _ID. */
export const LimitId = {
  MAX_PRIORITY_AREA_SIZE: 1,
  MAX_QUEUE_SIZE: 2,
  MAX_NUM_QUEUES: 3,
  MAX_NUM_QUEUE_GROUPS: 4,
  MAX_NUM_QUEUES_PER_GROUP: 5,
  MAX_MESSAGE_SIZE: 6,
  MAX_REPLY_SIZE: 7,
} as const;
export type LimitId = (typeof LimitId)[keyof typeof LimitId];

/** Maximum data size of a message or reply; more is refused with ERR_TOO_BIG. */
export const MAX_MESSAGE_BYTES = 512 * 1024;
