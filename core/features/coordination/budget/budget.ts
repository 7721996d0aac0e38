import { sizeText } from '../../../base/ais-limits.js';
import { FIXED_RULES } from '../../../migrations/log-rules/fixed-limits.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';

/** The heap that a timer, and a key's place in its session, are assumed to take besides the key. All members must use the same values. */
export const TIMER_BYTES = 512;
const SESSION_KEY_BYTES = 128;

/** Any heap takes this many keys with timers, and as many results. */
export const ON_ANY_HEAP = 100_000;

/** The status warns from this share on. */
export const NEARLY_FULL = 0.8;

/** The room of the map or of a defined service. It only refuses growth: nothing is removed when it is lowered. */
export interface Budget {
  /** The name of its directive. */
  readonly setting: string;
  readonly bytes: number;
  /** The part of those that the smallest heap of any member can hold. */
  readonly heapBytes: number;
  /** The epoch has fixed limits instead: see `limitRulesOf`. */
  readonly isFixed: boolean;
  /** Only for a defined service. */
  readonly shared?: SharedHeap | undefined;
}

/** The heap that the timers of all defined services may take together. */
export interface SharedHeap {
  readonly bytes: number;
  /** The part that the other services have. */
  readonly others: number;
  /** The part that their uncommitted changes may take, perhaps on other nodes. */
  readonly withheld: number;
  /** A service gets this much in any case. */
  readonly reserved: number;
}

/** The size of a state. */
export interface Usage {
  /** The number of keys, and the size of their values. */
  readonly size: number;
  readonly bytes: number;
  /** The size of all entries in a snapshot. */
  readonly storedBytes: number;
  /** The rest of the state: its timers, and the lists of the sessions' keys. */
  readonly heapBytes: number;
}

/** The size of the state around a change, without its result. */
export interface Growth {
  readonly before: Usage;
  readonly after: Usage;
}

/** A change was refused for want of room, and may succeed later. */
export class StateFull extends ClusterError {
  constructor(message: string) {
    super('LIMIT_EXCEEDED', message);
  }
}

export const timerBytes = (key: string): number => TIMER_BYTES + key.length;
export const sessionKeyBytes = (key: string): number => SESSION_KEY_BYTES + key.length;
export const usedBytes = ({ storedBytes, heapBytes }: Usage): number => storedBytes + heapBytes;

/** One of the bounds that a budget consists of. */
interface Bound {
  used(usage: Usage, budget: Budget): number;
  limit(budget: Budget, usage: Usage): number;
  /** Names the limit and the remedy. */
  text(budget: Budget): string;
}

/** The ways in which the room of a state is decided. Each epoch of a log has one such value. */
export interface LimitRules {
  readonly bounds: readonly Bound[];
  /** The results of idempotency keys count against the budget, and each is charged to its grant. */
  readonly chargesResults: boolean;
  /** The map keeps a refusal for want of room as the result of an idempotency key. */
  readonly keepsRefusals: boolean;
  /** The size beyond which the map takes no write through cmap. */
  readonly mapCeiling?: Pick<Usage, 'size' | 'bytes'>;
  /** Why the map refuses a transaction, before the bounds are asked. */
  mapRefusal?(before: Usage, after: Usage): string | undefined;
  /** Throws if the service takes no further idempotency key, before the change is computed. */
  checkResults?(kept: { readonly results: number; readonly resultBytes: number }): void;
}

const SHARED: Bound = {
  used: ({ heapBytes }, { shared }) => heapBytes + (shared?.others ?? 0),
  limit: ({ shared }, { heapBytes }) =>
    shared !== undefined && heapBytes > shared.reserved ? shared.bytes - shared.withheld : Infinity,
  text: ({ shared }) =>
    `room for timers, ${sizeText(shared!.bytes)} of the smallest heap, of which other services use ` +
    `${sizeText(shared!.others)}: use fewer, or raise --max-old-space-size in NODE_OPTIONS`,
};

const AGREED: readonly Bound[] = [
  {
    used: usedBytes,
    limit: ({ bytes }) => bytes,
    text: ({ bytes, setting }) => `budget of ${sizeText(bytes)}: delete keys, or raise ${setting} on all nodes`,
  },
  {
    used: ({ heapBytes }) => heapBytes,
    limit: ({ heapBytes }, { size }) => (size > ON_ANY_HEAP ? heapBytes : Infinity),
    text: ({ heapBytes }) =>
      `share of the smallest heap, ${sizeText(heapBytes)}, for timers and keys that expire: use fewer, or raise ` +
      '--max-old-space-size in NODE_OPTIONS',
  },
];

const BUDGET_RULES: LimitRules = { bounds: [...AGREED, SHARED], chargesResults: true, keepsRefusals: false };
const WITHOUT_BUDGET: LimitRules = { ...FIXED_RULES, bounds: [...FIXED_RULES.bounds, SHARED] };

export function limitRulesOf({ isFixed }: Budget): LimitRules {
  return isFixed ? WITHOUT_BUDGET : BUDGET_RULES;
}

/** For the status, and for a migration, which cannot take its room in several steps. */
export function withAllFreeHeap(budget: Budget): Budget {
  return { ...budget, shared: budget.shared && { ...budget.shared, withheld: 0 } };
}

/** Refuses a change that takes the state beyond the budget. One that takes no more room is always allowed. */
export function refusalOf(subject: string, budget: Budget, before: Usage, after: Usage): StateFull | undefined {
  for (const bound of limitRulesOf(budget).bounds) {
    if (bound.used(after, budget) > Math.max(bound.used(before, budget), bound.limit(budget, after)))
      return new StateFull(`${subject} is full, and has reached its ${bound.text(budget)}`);
  }
  return undefined;
}

/** The bound that the state is closest to. */
export function fullnessOf(budget: Budget, usage: Usage): { share: number; limit: string } {
  const whole = withAllFreeHeap(budget);
  const { share, bound } = limitRulesOf(budget)
    .bounds.map((bound) => ({ share: bound.used(usage, whole) / bound.limit(whole, usage), bound }))
    .reduce((a, b) => (b.share > a.share ? b : a));
  return { share, limit: bound.text(budget) };
}
