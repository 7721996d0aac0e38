import { decodeOptional } from './defined.js';
import type { Invocation } from './defined.proto.js';

/** An effect's timer has this before its name, and the id as its first argument. */
export const EFFECT_PREFIX = 'effects.';
const UUID = /^[0-9a-f-]{36}$/;

/** Undefined for an ordinary timer. */
export function effectOf({ name, args: [first] }: Invocation): { name: string; id: string } | undefined {
  if (!name.startsWith(EFFECT_PREFIX)) return undefined;
  const id = first && decodeOptional(first);
  return typeof id === 'string' && UUID.test(id) ? { name: name.slice(EFFECT_PREFIX.length), id } : undefined;
}

/** A timer as `timers.start` was given it. */
export function callOf(timer: Invocation): { handler: string; args: unknown[]; effectId?: string } {
  const effect = effectOf(timer);
  const args = timer.args.map(decodeOptional);
  return effect ? { handler: effect.name, args: args.slice(1), effectId: effect.id } : { handler: timer.name, args };
}
