import { MIN_COSTS } from '../ais/least-costs.js';
import { isLayout } from '../distance/layouts.js';
import {
  LARGE_RING,
  MAIN_RING,
  ENCRYPTED_RING,
  SERVICE_RINGS,
  type Job,
  type Peer,
  type Ring,
  type Work,
} from './plan.js';

/** The results of one run of a job. Figures that do not apply are absent. */
export interface Values {
  readonly messagesPerSecond?: number;
  /** In units of 10^6 bytes. */
  readonly megabytesPerSecond?: number;
  /** Latency from send to self-delivery; at an offered load, to the delivery on another node. */
  readonly microsecondsP50?: number;
  readonly microsecondsP99?: number;
  readonly microsecondsMost?: number;
  /** The median latency of messages to all nodes, and its ratio to that of messages to the sender's group of eight. */
  readonly wideMicroseconds?: number;
  readonly wideOverLocal?: number;
  /** The rate of the flood that ran during the pings. */
  readonly floodMessagesPerSecond?: number;
  /**
   * CPU time of all daemons per delivery: to the one client in a flood, at each node in a load. For a group, the CPU time of daemons
   * and clients per message.
   */
  readonly cpuMicroseconds?: number;
  /**
   * The rate of a group's flood, in percent of what its clients alone could reach: the machine's CPUs divided by their CPU time per
   * message.
   */
  readonly percentOfBound?: number;
  /** Peak RSS of the largest daemon during the workload. */
  readonly peakMegabytes?: number;
  /** Frames retransmitted by all nodes. */
  readonly retransmitted?: number;
  /** Datagrams dropped at a full receive buffer, on all nodes. */
  readonly dropped?: number;
  /** TRY_AGAIN responses to the flooding client. */
  readonly tryAgain?: number;
  /** The busiest node's share of one CPU. */
  readonly cpuPercent?: number;
  /** The highest rate of any node, over all its threads. */
  readonly wakeupsPerSecond?: number;
  /** Resident memory of the largest daemon. */
  readonly residentMegabytes?: number;
  /** The largest PSS. */
  readonly proportionalMegabytes?: number;
  /** Time from a daemon's start until it accepts clients, and until it has joined the full ring. */
  readonly secondsToServe?: number;
  readonly secondsToJoin?: number;
  /** With 32 calls in flight, and with one at a time. */
  readonly callsPerSecond?: number;
  readonly singleCallsPerSecond?: number;
  /** Per call, one at a time: requests from clients to daemons, messages between daemons, and wake-ups of daemons. */
  readonly requests?: number;
  readonly ringMessages?: number;
  readonly wakeups?: number;
  /** Per call, with 32 in flight: requests, and packets between daemons. */
  readonly batchRequests?: number;
  readonly batchPackets?: number;
  /** The median of one write at a time, the rate with 64 in flight, and the median of taking and releasing a lock. */
  readonly writeMicroseconds?: number;
  readonly writesPerSecond?: number;
  readonly lockMicroseconds?: number;
  /** The median of a linearizable read. */
  readonly readMicroseconds?: number;
  /** The share of a daemon's time that the map's digests take. */
  readonly digestPercent?: number;
  /** At so many writes a second: the share of one CPU that all servers use together, and the median of a write. */
  readonly cpuPercentAt10?: number;
  readonly cpuPercentAt100?: number;
  readonly cpuPercentAt1000?: number;
  readonly writeMicrosecondsAt100?: number;
  /** From `kill -9` of the leader until a write succeeds. */
  readonly outageMilliseconds?: number;
  /** The rate of a defined service's changes as a percentage of the map's, with 100 keys and with 100,000. */
  readonly smallServicePercent?: number;
  readonly largeServicePercent?: number;
  /** With a million keys: the rate as a percentage of that with 1,000, and the longest call during a deployment. */
  readonly largeStatePercent?: number;
  readonly deploymentPauseMilliseconds?: number;
  /** Resident memory of a daemon that runs no handlers. */
  readonly followerMegabytes?: number;
}

export interface Figure {
  readonly key: keyof Values;
  readonly name: string;
  readonly better: 'more' | 'less';
}

const figure = (key: keyof Values, name: string, better: Figure['better']): Figure => ({ key, name, better });
const MESSAGES = figure('messagesPerSecond', 'messages/s', 'more');
const MEGABYTES = figure('megabytesPerSecond', 'MB/s', 'more');
const OF_BOUND = figure('percentOfBound', "% of the clients' bound", 'more');
const P50 = figure('microsecondsP50', 'p50 µs', 'less');
const P99 = figure('microsecondsP99', 'p99 µs', 'less');
const CPU_PERCENT = figure('cpuPercent', 'CPU %', 'less');
const WAKEUPS = figure('wakeupsPerSecond', 'wake-ups/s', 'less');
const RESIDENT = figure('residentMegabytes', 'RSS MB', 'less');
const PROPORTIONAL = figure('proportionalMegabytes', 'PSS MB', 'less');
const TO_SERVE = figure('secondsToServe', 's until it serves', 'less');
const TO_JOIN = figure('secondsToJoin', 's until it has joined', 'less');
const CALLS_PER_SECOND = figure('callsPerSecond', 'calls/s', 'more');
const CALL_FIGURES = [
  figure('callsPerSecond', '32 in flight: calls/s', 'more'),
  figure('batchRequests', 'requests', 'less'),
  figure('batchPackets', 'packets', 'less'),
  figure('singleCallsPerSecond', 'one at a time: calls/s', 'more'),
  figure('requests', 'requests', 'less'),
  figure('ringMessages', 'ring messages', 'less'),
  figure('wakeups', 'wake-ups', 'less'),
];
const LOCAL_P50 = figure('microsecondsP50', 'local, p50 µs', 'less');
const WIDE_P50 = figure('wideMicroseconds', 'wide, p50 µs', 'less');
const WIDE_OVER_LOCAL = figure('wideOverLocal', 'wide over local', 'less');
const COORDINATION = [
  figure('writeMicroseconds', 'one write, p50 µs', 'less'),
  figure('writesPerSecond', 'writes/s, 64 in flight', 'more'),
  figure('lockMicroseconds', 'lock and unlock, p50 µs', 'less'),
  figure('digestPercent', "digests of the map, % of a daemon's time", 'less'),
  figure('outageMilliseconds', 'ms until writes resume after kill -9', 'less'),
  figure('writeMicrosecondsAt100', 'one of 100 writes/s, p50 µs', 'less'),
  figure('cpuPercentAt10', 'CPU % at 10 writes/s', 'less'),
  figure('cpuPercentAt100', 'CPU % at 100 writes/s', 'less'),
  figure('cpuPercentAt1000', 'CPU % at 1000 writes/s', 'less'),
  figure('smallServicePercent', 'defineService, 100 keys, % of map.set', 'more'),
  figure('largeServicePercent', 'defineService, 100,000 keys, % of map.set', 'more'),
];
const LARGE_STATE = [
  figure('writesPerSecond', 'changes/s, 64 in flight', 'more'),
  figure('largeStatePercent', '% of the rate with 1,000 keys', 'more'),
  figure('deploymentPauseMilliseconds', 'longest call during a deployment, ms', 'less'),
  figure('outageMilliseconds', 'ms until writes resume after kill -9', 'less'),
  figure('residentMegabytes', 'RSS MB of the node that runs the handlers', 'less'),
  figure('followerMegabytes', 'RSS MB of another node', 'less'),
  figure('peakMegabytes', 'peak RSS MB', 'less'),
];
const LARGE_STATE_GOALS: Readonly<Partial<Record<keyof Values, Goal>>> = {
  largeStatePercent: { of: 'chorale', atLeast: 80 },
  deploymentPauseMilliseconds: { of: 'chorale', below: 500 },
  outageMilliseconds: { of: 'chorale', below: 500 },
};

/** The bound on the ratio of Chorale's median to that of each other product. */
export const COORDINATION_GOALS: Readonly<Partial<Record<keyof Values, Readonly<Partial<Record<Peer, number>>>>>> = {
  writeMicroseconds: { etcd: 0.5 },
  writeMicrosecondsAt100: { etcd: 0.7 },
  cpuPercentAt10: { etcd: 1 },
  cpuPercentAt100: { etcd: 1 },
  cpuPercentAt1000: { etcd: 1 },
  writesPerSecond: { etcd: 10, nats: 2 },
  lockMicroseconds: { etcd: 1 / 3 },
  outageMilliseconds: { etcd: 0.1 },
};

/** From this size on, MB/s is more informative than messages per second. */
const LARGE = 4096;
/** Up to this size, libcpg's own system calls bound a group's flood. */
const SHORT = 64;
/** From this offered rate on, a system may deliver less. */
const SATURATING_RATE = 10_000;

/** The main figures of a workload. */
export function headlinesOf(work: Work): readonly Figure[] {
  switch (work.kind) {
    case 'flood':
    case 'load':
      return [work.size < LARGE ? MESSAGES : MEGABYTES];
    case 'group flood':
      return work.size <= SHORT ? [MESSAGES, OF_BOUND] : [work.size < LARGE ? MESSAGES : MEGABYTES];
    case 'mixed flood':
      return [MESSAGES, LOCAL_P50];
    case 'mixed ping':
      return [LOCAL_P50, WIDE_P50, WIDE_OVER_LOCAL];
    case 'start':
      return [TO_SERVE, TO_JOIN];
    case 'call':
      return CALL_FIGURES;
    case 'C call':
      return [CALLS_PER_SECOND];
    case 'coordination':
      return COORDINATION;
    case 'large state':
      return LARGE_STATE;
    case 'paced map':
      return [figure('writeMicroseconds', 'write, p50 µs', 'less'), figure('readMicroseconds', 'read, p50 µs', 'less')];
    case 'paced requests':
      return [P50];
    case 'pace':
      return [work.rate === undefined ? CALLS_PER_SECOND : P50];
    case 'offered':
      return work.rate < SATURATING_RATE ? [P50, P99] : [P50, P99, MESSAGES];
    case 'first pings':
    case 'ping':
    case 'request and reply':
    case 'loaded ping':
    case 'group ping':
      return [P50, P99];
    case 'idle':
      return [CPU_PERCENT, WAKEUPS, RESIDENT, PROPORTIONAL];
  }
}

/** Secondary figures, for workloads that send messages. */
export const COSTS = {
  cpu: figure('cpuMicroseconds', 'CPU µs/delivery', 'less'),
  memory: figure('peakMegabytes', 'peak RSS MB', 'less'),
  retransmitted: figure('retransmitted', 'sent again', 'less'),
  dropped: figure('dropped', 'dropped', 'less'),
} as const;

/** The goal for a figure: a bound on the ratio of Chorale's median to the other system's, or on Chorale's median alone. */
export type Goal =
  | { readonly of: 'ratio'; readonly atLeast: number }
  | { readonly of: 'ratio'; readonly atMost: number }
  | { readonly of: 'chorale'; readonly atLeast: number; readonly ratioAtLeast?: number }
  | { readonly of: 'chorale'; readonly below: number };

const MAIN_FLOODS: ReadonlyMap<number, number> = new Map([
  [64, 2],
  [1000, 4],
  [8192, 5],
  [65_536, 5],
  [500_000, 5],
]);
const MAIN_LOADS: ReadonlyMap<number, number> = new Map([
  [64, 2],
  [1000, 6],
]);

/** Upper bounds for a daemon's footprint. */
const MAX_FOOTPRINT: Values = { cpuPercent: 0.5, residentMegabytes: 80, secondsToServe: 0.4 };

const below = (limit?: number): Goal | undefined => (limit === undefined ? undefined : { of: 'chorale', below: limit });

/** Undefined for a figure without a goal. */
export function goalOf({ ring, work }: Pick<Job, 'ring' | 'work'>, { key, better }: Figure): Goal | undefined {
  if (isLayout(ring)) return { of: 'ratio', atMost: ring.goals[key]! };
  if (work.kind === 'idle' || work.kind === 'start') return below(MAX_FOOTPRINT[key]);
  if (work.kind === 'mixed flood' || work.kind === 'mixed ping') {
    if (key === 'wideMicroseconds') return undefined;
    if (key === 'wideOverLocal') return below(4);
    return better === 'more' ? { of: 'ratio', atLeast: 2 } : { of: 'ratio', atMost: 1 };
  }
  if (work.kind === 'offered') {
    if (work.rate < 100 || work.rate > 1000) return undefined;
    if (key === 'microsecondsP50') return { of: 'ratio', atMost: work.isFresh ? 1.3 : 0.9 };
    return work.isFresh && work.rate >= 300 ? { of: 'ratio', atMost: 1.5 } : undefined;
  }
  if (work.kind === 'load' && work.isPlugin) return { of: 'ratio', atLeast: 8 };
  if (work.kind === 'large state') return LARGE_STATE_GOALS[key];
  if (key === 'digestPercent') return below(5);
  if (work.kind === 'first pings') return { of: 'ratio', atMost: 2 };
  if (work.kind === 'request and reply') return { of: 'ratio', atMost: 1 };
  if (work.kind === 'C call')
    return { of: 'ratio', atLeast: work.callers === 1 ? 1.2 : work.call === 'event' ? 2.5 : 2 };
  if (work.kind === 'call') {
    if (key === 'requests' || key === 'ringMessages') return below(MIN_COSTS[work.call][key] + 0.5);
    if (better === 'less' || !isRing(ring, SERVICE_RINGS[0])) return undefined;
    return { of: 'ratio', atLeast: key === 'singleCallsPerSecond' ? 0.8 : work.call === 'checkpoint read' ? 2 : 1 };
  }
  if (key === 'smallServicePercent' || key === 'largeServicePercent') return { of: 'chorale', atLeast: 70 };
  if (work.kind === 'loaded ping' || work.kind === 'coordination' || work.kind === 'pace') return undefined;
  if (key === 'percentOfBound') return { of: 'chorale', atLeast: 80 };
  if (work.kind === 'group flood') return work.size <= SHORT ? undefined : { of: 'ratio', atLeast: 5 };
  if (work.kind === 'group ping') return { of: 'ratio', atMost: 0.5 };
  if (isRing(ring, LARGE_RING)) return { of: 'chorale', atLeast: 300_000, ratioAtLeast: 10 };
  if (isRing(ring, ENCRYPTED_RING) && (work.kind === 'flood' || work.kind === 'ping')) {
    return better === 'less' ? { of: 'ratio', atMost: 0.5 } : { of: 'ratio', atLeast: 4 };
  }
  if (better === 'less') {
    if (!isRing(ring, MAIN_RING)) return { of: 'ratio', atMost: 1 };
    return work.kind === 'ping' && work.size === 64
      ? { of: 'ratio', atMost: key === 'microsecondsP50' ? 0.5 : 1 }
      : undefined;
  }
  const main = work.kind === 'load' ? MAIN_LOADS : MAIN_FLOODS;
  const least = isRing(ring, MAIN_RING) && 'size' in work ? main.get(work.size) : 1;
  return least === undefined ? undefined : { of: 'ratio', atLeast: least };
}

/** The goal for `chorale/cpg` clients relative to JGroups: to be ahead, and by half with large messages. */
export function isAhead(ratio: number, { key, better }: Figure): boolean {
  if (key === 'megabytesPerSecond') return ratio >= 1.5;
  return better === 'more' ? ratio > 1 : ratio < 1;
}

const isRing = (one: Ring, other: Ring): boolean => one.name === other.name;

export function goalText(goal: Goal | undefined): string {
  if (goal === undefined) return '';
  if ('below' in goal) return `< ${goal.below}`;
  if ('atLeast' in goal) {
    if (goal.of === 'ratio') return `${goal.atLeast}x or more`;
    return `${goal.atLeast.toLocaleString('en')}${goal.ratioAtLeast === undefined ? '' : ` and ${goal.ratioAtLeast}x`} or more`;
  }
  return `${goal.atMost}x or less`;
}

/** Undefined if the goal's figure was not measured. */
export function isMet(goal: Goal, chorale: number | undefined, ratio: number | undefined): boolean | undefined {
  const value = goal.of === 'ratio' ? ratio : chorale;
  if (value === undefined) return undefined;
  if ('below' in goal) return value < goal.below;
  if ('ratioAtLeast' in goal && ratio !== undefined && ratio < goal.ratioAtLeast) return false;
  return 'atLeast' in goal ? value >= goal.atLeast : value <= goal.atMost;
}
