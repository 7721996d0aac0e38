// eslint-disable-next-line no-restricted-imports -- a hash is a pure function, and clients choose the keys that it must tell apart
import { createHash } from 'node:crypto';
import { own } from '../../protocol/defined.js';
import type { ServiceDescription } from '../../protocol/definition.js';
import type { EffectLimits } from '../../protocol/effect.js';
import { EFFECT_PREFIX } from '../../protocol/timer-call.js';
import { limitsOf, type Outline } from '../thread.js';

export const EFFECT_LIMITS = ['timeoutMs', 'concurrency', 'attempts', 'backoffMs', 'maxBackoffMs'] as const;
export const EFFECT_HANDLERS = ['done', 'failed'] as const;
export const MAX_BACKOFF_MS = 3_600_000;
/** Without a limit of attempts, the backoff only decides how soon the work goes on after an outage. */
const MAX_ENDLESS_BACKOFF_MS = 60_000;
/** Stands for `Infinity`, because a deployment stores the limits as JSON. */
const ENDLESS = Number.MAX_SAFE_INTEGER;

export function effectLimitsOf(code: Outline, name: string): Required<EffectLimits> {
  const given: EffectLimits = own(code.effects, name) ?? {};
  const { timeoutMs = 30_000, concurrency = 16, backoffMs = limitsOf(code).timerBackoffMs } = given;
  const attempts = Math.min(given.attempts ?? code.limits?.timerAttempts ?? ENDLESS, ENDLESS);
  const { maxBackoffMs = attempts < ENDLESS ? MAX_BACKOFF_MS : Math.max(backoffMs, MAX_ENDLESS_BACKOFF_MS) } = given;
  return { timeoutMs, concurrency, attempts, backoffMs, maxBackoffMs };
}

/** The effects without their functions, for an engine on another thread. */
export function effectsOutline(code: Outline): Pick<Outline, 'effects'> {
  const limits = Object.keys(code.effects ?? {}).map((name) => [name, effectLimitsOf(code, name)] as const);
  return limits.length === 0 ? {} : { effects: Object.fromEntries(limits) };
}

/** The names that the effects have in timers, and among the operations that a node announces. */
export function effectNames({ effects = {} }: Outline): string[] {
  return Object.keys(effects).map((name) => EFFECT_PREFIX + name);
}

/** Adds each `done` and `failed` to the timers' handlers, as `effects.NAME.done`, so that they share their limits and metrics. */
export function withEffectHandlers<Description extends ServiceDescription>(definition: Description): Description {
  if (definition.effects === undefined) return definition;
  const handlers = Object.entries(definition.effects).flatMap(([name, effect]) =>
    EFFECT_HANDLERS.flatMap((kind) =>
      typeof effect === 'object' && effect[kind]
        ? [[`${EFFECT_PREFIX}${name}.${kind}`, effect[kind].bind(effect)]]
        : [],
    ),
  );
  return { ...definition, timers: { ...definition.timers, ...Object.fromEntries(handlers) } };
}

export function newEffectId(random: () => number): string {
  const hex = [0, 1, 2].map(() => (2 ** 40 + Math.floor(random() * 2 ** 40)).toString(16).slice(1)).join('');
  return uuidOf(hex);
}

/**
 * The id of a workflow's next step. A restore repeats the transaction that starts it, and the other system must recognize it then.
 * The arguments do not count, because a time or a fresh result among them would differ in that repetition.
 */
export function derivedId(seed: string, key: string, handler: string): string {
  const hash = createHash('sha256').update(JSON.stringify([seed, key, handler]));
  return uuidOf(hash.digest('hex').slice(0, 30));
}

/** A UUID of version 4 from 30 digits. */
function uuidOf(hex: string): string {
  return hex.replace(/(.{8})(.{4})(.{3})(.{3})/, '$1-$2-4$3-a$4-');
}
