import { errorNameOf, messageOf } from './errors.js';

const PREFIX = 'Invariant violated: ';

/** The node's own state is corrupt. Error isolation must rethrow this error, so that the node stops before it spreads the damage. */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
}

/**
 * An assertion that stays on in production. Assert only what the node's own code guarantees after it has validated its input: no
 * frame, request or file may be able to make `holds` false.
 *
 * Pass a literal as `rule`, so that nothing is allocated while the rule holds. The numbers `a` and `b` are added to the message.
 */
export function invariant(holds: boolean, rule: string, a?: number, b?: number): asserts holds {
  if (!holds) fail(rule, a, b);
}

/** It compares texts, because a plugin may have its own copy of the class. It may also have an unrelated class of that name. */
export function isViolation(thrown: unknown): boolean {
  return errorNameOf(thrown) === 'InvariantViolation' && messageOf(thrown).startsWith(PREFIX);
}

/** Call this in every handler that isolates errors. */
export function rethrowViolation(thrown: unknown): void {
  if (isViolation(thrown)) throw thrown;
}

function fail(rule: string, a: number | undefined, b: number | undefined): never {
  const values = [a, b].filter((value) => value !== undefined);
  throw new InvariantViolation(`${PREFIX}${rule}${values.length > 0 ? ` (${values.join(', ')})` : ''}`);
}
