import { SERVICE_IDS, Nothing, local, notice, ordered } from 'chorale/sdk/library';
import {
  ClearRequest,
  CloseRequest,
  Delivery,
  LimitsReply,
  Lost,
  OpenRequest,
  PublishReply,
  PublishRequest,
  SubscribeRequest,
  Taken,
  UnlinkRequest,
  UnsubscribeRequest,
} from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.evt, name: 'evt' } as const;

const safe = { safe: true };

/** Operations with lasting effects use safe delivery: once answered, a node failure cannot undo them. */
export const Operations = {
  open: ordered(0, OpenRequest, Nothing, safe),
  close: ordered(1, CloseRequest, Nothing),
  unlink: ordered(2, UnlinkRequest, Nothing, safe),
  publish: ordered(3, PublishRequest, PublishReply, { inPlace: true }),
  /** Ordered, so that no event published earlier on any node is delivered. Only the client's node stores the subscription. */
  subscribe: ordered(4, SubscribeRequest, Nothing),
  unsubscribe: ordered(5, UnsubscribeRequest, Nothing),
  clear: ordered(6, ClearRequest, Nothing, safe),
  /** Without content, it only asks for the limits. */
  taken: local(7, Taken, LimitsReply),
  /** Publishes an event with a retention time. */
  retain: ordered(8, PublishRequest, PublishReply, safe),
} as const;

export const delivery = notice(1, Delivery);
export const lost = notice(2, Lost);

/** SaEvtChannelOpenFlagsT, without SA_EVT_CHANNEL_. */
export const ChannelOpenFlags = { PUBLISHER: 0x1, SUBSCRIBER: 0x2, CREATE: 0x4 } as const;

/** SaEvtEventFilterTypeT, without SA_EVT_ and _FILTER. */
export const FilterType = { PREFIX: 1, SUFFIX: 2, EXACT: 3, PASS_ALL: 4 } as const;
export type FilterType = (typeof FilterType)[keyof typeof FilterType];

export const SA_EVT_HIGHEST_PRIORITY = 0;
export const SA_EVT_LOWEST_PRIORITY = 3;

/** The id of an event that was not published yet. */
export const SA_EVT_EVENTID_NONE = 0n;
/** The id of a loss notice. */
export const SA_EVT_EVENTID_LOST = 1n;
export const LAST_RESERVED_EVENT_ID = 1000n;
/** The only pattern of a loss notice. */
export const SA_EVT_LOST_EVENT = 'SA_EVT_LOST_EVENT_PATTERN';

/** SaEvtLimitIdT, without SA_EVT_ and _ID. */
export const LimitId = {
  MAX_NUM_CHANNELS: 1,
  MAX_EVT_SIZE: 2,
  MAX_PATTERN_SIZE: 3,
  MAX_NUM_PATTERNS: 4,
  MAX_RETENTION_DURATION: 5,
} as const;
export type LimitId = (typeof LimitId)[keyof typeof LimitId];

/** The limits of an event. The values from CHANNELS on are not enforced: the section `evt` of corosync.conf sets those limits. */
export const Limits = {
  /** Data bytes per event. */
  DATA: 65_536,
  /** Patterns per event, and filters per subscription. */
  PATTERNS: 64,
  /** Bytes per pattern. */
  PATTERN: 4096,
  /** Channels per cluster. */
  CHANNELS: 4096,
  /** Events retained in one channel. */
  RETAINED: 10_000,
  /** Bytes of all retained events. */
  RETAINED_BYTES: 256 * 1024 * 1024,
  /** Events queued for one library handle, including those sent but not yet dispatched. */
  WAITING: 1000,
  /** Bytes of events queued in the daemon for one library handle. */
  WAITING_BYTES: 16 * 1024 * 1024,
} as const;
