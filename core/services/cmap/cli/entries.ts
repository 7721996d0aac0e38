import type { CmapEntry, CmapTypeName } from '../client/index.js';
import { undecodedBytes } from '../client/values.js';
import { printable, printableName } from '../../../base/printable.js';

/** The types whose names corosync-cmapctl abbreviates. */
export const LONG: Record<string, CmapTypeName> = { flt: 'float', dbl: 'double', str: 'string', bin: 'binary' };

export function typeText(type: CmapTypeName): string {
  return Object.keys(LONG).find((short) => LONG[short] === type) ?? type;
}

/** Formats `totem.token (u32) = 1000`. A binary value is shown only if `binary` is set. */
export function entryLine(key: string, entry: CmapEntry, binary: boolean): string {
  const head = `${key} (${typeText(entry.type)})`;
  return entry.type === 'binary' && !binary ? head : `${head} = ${valueText(entry)}`;
}

/** Bytes are formatted in hexadecimal. */
export function valueText(entry: CmapEntry): string {
  switch (entry.type) {
    case 'float':
    case 'double':
      return entry.value.toFixed(6);
    case 'binary':
      return Buffer.from(entry.value).toString('hex');
    case 'string': {
      const bytes = undecodedBytes.get(entry);
      return bytes === undefined ? printable(entry.value) : printableName(bytes);
    }
    default:
      return `${entry.value}`;
  }
}

/** Integers that JSON cannot represent exactly become strings, and bytes become hexadecimal. */
export function entryJson(key: string, entry: CmapEntry): unknown {
  return { key, type: typeText(entry.type), value: valueJson(entry) };
}

export function valueJson({ value }: CmapEntry): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`;
  return value;
}
