import type { CmapInput, CmapTypeName } from '../client/index.js';
import { typeOfKey } from '../../../base/directives/cmap-keys.js';
import { usage } from '../../../client/command/context.js';
import { readFileUpTo, readUpTo } from '../../../platform/text/read-file.js';
import { VALUE_LIMIT } from '../protocol.js';
import { LONG } from './entries.js';

/** Type names accepted on the command line. */
export const KEY_TYPES = ['i8', 'u8', 'i16', 'u16', 'i32', 'u32', 'i64', 'u64', 'flt', 'dbl', 'str', 'bin'] as const;

export interface TypedInput {
  readonly type: CmapTypeName;
  readonly value: CmapInput[CmapTypeName];
}

/** Parses a value from the command line; for `bin`, `text` is a file name. Rejects with a CommandError. */
export async function inputOf(typeText: string, text: string, stdin: AsyncIterable<Uint8Array>): Promise<TypedInput> {
  const type = LONG[typeText] ?? typeText;
  if (type !== 'binary') return plainInput(typeText, text);
  try {
    return { type, value: text === '-' ? await readUpTo(stdin, VALUE_LIMIT) : readFileUpTo(text, VALUE_LIMIT) };
  } catch (error) {
    throw usage(
      `the value cannot be read: ${(error as Error).message}. Name a file that holds it, or - for standard input`,
    );
  }
}

/** Throws a CommandError if the readers of the key require another type. */
export function checkKeyType(key: string, { type }: TypedInput): void {
  const required = typeOfKey(key);
  if (required === undefined || (LONG[required] ?? required) === type) return;
  throw usage(`${key} must be ${required}, not ${type}: write "${key} ${required} VALUE"`);
}

/** Like `inputOf`, for every type except `bin`. Throws a CommandError. */
export function plainInput(typeText: string, text: string): TypedInput {
  const type = LONG[typeText] ?? typeText;
  if (type === 'string') return { type, value: text };
  if (type === 'float' || type === 'double') {
    const value = Number(text);
    if (text.trim() === '' || Number.isNaN(value)) throw usage(`${text} is not a number: give a value such as 1.5`);
    return { type, value };
  }
  if (type === 'binary')
    throw usage('binary values are not allowed here: set them with "chorale cmap set KEY bin FILE"');
  const [, sign, bits] = /^([iu])(8|16|32|64)$/.exec(type) ?? [];
  if (sign === undefined) throw usage(`${typeText} is not a valid type: use one of ${KEY_TYPES.join(', ')}`);
  const value = wholeNumber(text);
  const [min, max] = rangeOf(sign === 'i', BigInt(bits!));
  if (value === undefined || value < min || value > max) {
    throw usage(`${text} is not a valid ${type}: give an integer from ${min} to ${max}`);
  }
  return bits === '64' ? { type: type as 'u64', value } : { type: type as 'u32', value: Number(value) };
}

function wholeNumber(text: string): bigint | undefined {
  if (!/^[+-]?(\d+|0x[0-9a-f]+)$/i.test(text)) return undefined;
  const value = BigInt(text.replace(/^[+-]/, ''));
  return text.startsWith('-') ? -value : value;
}

function rangeOf(signed: boolean, bits: bigint): [min: bigint, max: bigint] {
  return signed ? [-(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n] : [0n, 2n ** bits - 1n];
}
