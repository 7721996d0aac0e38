import { typeName } from '../../../base/bytes.js';
import { MAX_NAME_BYTES } from '../protocol/locks.js';
import { invalid, isWellFormed, limitExceeded } from '../protocol/values.js';

/** The options of every call that waits. */
export interface WaitOptions {
  /** Rejects the call with the signal's reason. A change that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** Default: the `timeoutMs` of `connect`. */
  readonly timeoutMs?: number | undefined;
}

const KINDS = {
  signal: ['an AbortSignal', (value) => typeof (value as AbortSignal | null)?.throwIfAborted === 'function'],
  milliseconds: ['a number of milliseconds, 0 or more', (value) => typeof value === 'number' && value >= 0],
  count: ['a whole number, 0 or more', (value) => Number.isSafeInteger(value) && (value as number) >= 0],
  boolean: ['true or false', (value) => typeof value === 'boolean'],
  string: ['a string', (value) => typeof value === 'string'],
  any: ['any value', () => true],
} satisfies Record<string, [string, (value: unknown) => boolean]>;

/** The options that a call accepts, with their kinds. `milliseconds` includes Infinity. */
export type OptionKinds = Readonly<Record<string, keyof typeof KINDS>>;

export const WAIT_OPTIONS = { signal: 'signal', timeoutMs: 'milliseconds' } as const satisfies OptionKinds;

/** Throws INVALID_ARGUMENT for an unknown option, because a misspelled condition or timeout must not be ignored. `call` names the function. */
export function checkOptions(call: string, options: unknown, kinds: OptionKinds): void {
  if (options === undefined) return;
  if (typeName(options) !== 'Object')
    throw invalid(`the options of ${call} must be an object, not ${typeName(options)}`);
  for (const [name, value] of Object.entries(options as object)) {
    if (!Object.hasOwn(kinds, name)) {
      throw invalid(`${call} has no option ${JSON.stringify(name)}; its options are ${Object.keys(kinds).join(', ')}`);
    }
    const [wanted, accepts] = KINDS[kinds[name]!];
    if (value === undefined || accepts(value)) continue;
    throw invalid(
      `the option ${name} of ${call} must be ${wanted}, not ${typeof value === 'number' ? value : typeName(value)}`,
    );
  }
}

/** Throws unless `name` is a non-empty string that UTF-8 can hold within `maxBytes`. `what` is, for example, "the name of a lock". */
export function checkName(what: string, name: unknown, maxBytes = MAX_NAME_BYTES): asserts name is string {
  if (typeof name !== 'string') throw invalid(`${what} must be a string, not ${typeName(name)}`);
  if (name === '') throw invalid(`${what} must not be empty`);
  if (!isWellFormed(name)) throw invalid(`${what} must be valid Unicode, without a lone surrogate`);
  const bytes = Buffer.byteLength(name);
  if (bytes > maxBytes) throw limitExceeded(`${what} has ${bytes} bytes, and the limit is ${maxBytes}`);
}
