/** A capacity limit of an SA Forum service: a directive in the section that is named after the service. */
export interface LimitSetting {
  readonly default: number;
  readonly max: number;
  /** The value for a member that announces none. Missing if the limit affects no replicated state, so that each node uses its own. */
  readonly released?: number;
  /** The value is a size, not a count. */
  readonly isBytes?: true;
  /** The value limits the overhead of one container. If it is set, the service's total leaves room for it. */
  readonly isOverhead?: true;
  readonly meaning: string;
}

const KIB = 2 ** 10;
const MIB = 2 ** 20;
const GIB = 2 ** 30;

/** @internal The heap that an item is assumed to take besides its data. All members must use the same values. */
export const OVERHEAD_BYTES = {
  /** A message that is stored encoded, as most of a long queue are. */
  message: 256,
  event: KIB,
  /** Any other message, a request that awaits its reply, a section, a lock, an open handle or a subscription. */
  item: KIB,
  /** A pattern, a filter, or a queue's place in a group. */
  part: 256,
  /** A checkpoint, channel, lock resource or queue group. */
  container: 2 * KIB,
  queue: 8 * KIB,
} as const;

/** The overhead of one service may take this part of the smallest heap, and its handles the second. */
export const HEAP_SHARES = { state: 1 / 4, handles: 1 / 16 } as const;

/** A tiny `max_bytes` still admits some items. */
export const MIN_OVERHEAD_BYTES = MIB;

/** More items than this heap admits would not fit into a Map. */
export const MAX_HEAP_BYTES = 32 * GIB;

const ALSO_OVERHEAD = 'It also limits their overhead.';

const count = (value: number, meaning: string): LimitSetting => ({
  default: value,
  released: value,
  max: 1_000_000,
  meaning,
});

const bytes = (value: number, meaning: string): LimitSetting => ({
  default: value,
  released: value,
  max: 1024 * GIB,
  isBytes: true,
  meaning,
});

export const AIS_LIMITS = {
  ckpt: {
    max_bytes: bytes(GIB, `Bytes in the sections of all checkpoints. ${ALSO_OVERHEAD}`),
    max_checkpoints: count(10_000, 'Checkpoints in the cluster.'),
  },
  evt: {
    max_bytes: bytes(
      256 * MIB,
      `Bytes of all retained events: data, patterns, publisher name, and 64 for each. ${ALSO_OVERHEAD}`,
    ),
    max_channel_overhead: {
      ...bytes(128 * MIB, 'Bytes to manage the retained events of one channel, at 1 KiB each: 131,072 by default.'),
      released: 10_000 * OVERHEAD_BYTES.event,
      max: 4 * GIB,
      isOverhead: true,
    },
    max_channels: count(4096, 'Channels in the cluster.'),
    max_waiting_bytes: {
      default: 16 * MIB,
      max: 1024 * GIB,
      isBytes: true,
      meaning: 'Bytes of the events that this node queues for one library handle.',
    },
    max_waiting_events: {
      default: 1000,
      max: 1_000_000,
      meaning: 'Events that this node queues for one library handle.',
    },
  },
  lck: {
    max_bytes: bytes(GIB, 'Bytes of overhead of all resources, at 2 KiB each, and of their locks, at 1 KiB.'),
    max_resource_locks: count(4096, 'Locks and pending requests of one resource.'),
  },
  msg: {
    max_bytes: bytes(GIB, `Bytes of the priority areas of all queues, whether used or not. ${ALSO_OVERHEAD}`),
    max_queue_overhead: {
      ...bytes(256 * MIB, 'Bytes to manage the messages of one queue, at 256 each: 1,048,576 by default.'),
      released: 65_536 * OVERHEAD_BYTES.message,
      max: 4 * GIB,
      isOverhead: true,
    },
    max_queues: count(4096, 'Queues in the cluster.'),
    max_groups: count(1024, 'Queue groups in the cluster.'),
    max_group_queues: count(1024, 'Queues in one group.'),
  },
} as const satisfies Record<string, Record<string, LimitSetting>>;

export type LimitedService = keyof typeof AIS_LIMITS;
/** @internal */
export type LimitName<S extends LimitedService> = keyof (typeof AIS_LIMITS)[S] & string;

export function limitSettingsOf<S extends LimitedService>(service: S): [LimitName<S>, LimitSetting][] {
  return Object.entries(AIS_LIMITS[service]) as [LimitName<S>, LimitSetting][];
}

/** A smaller size is a forgotten unit. */
export function minOf({ isBytes }: LimitSetting): number {
  return isBytes === true ? KIB : 1;
}

const UNITS = ['K', 'M', 'G', 'T'];

/** A size in the largest unit that divides it, as `parseSize` reads it. */
export function sizeText(size: number): string {
  const unit = UNITS.findLastIndex((_unit, index) => size % KIB ** (index + 1) === 0);
  return unit < 0 ? String(size) : `${size / KIB ** (unit + 1)} ${UNITS[unit]!}iB`;
}

/** Reads `1048576`, `1M` or `1 MiB`. It refuses `MB`, which means 10^6 to some and 2^20 to others. */
export function parseSize(text: string): bigint | undefined {
  const [, digits, unit = ''] = /^(\d{1,20})(?:[ \t]*([KMGT])(?:iB)?)?$/i.exec(text) ?? [];
  return digits === undefined ? undefined : BigInt(digits) << BigInt(10 * (UNITS.indexOf(unit.toUpperCase()) + 1));
}
