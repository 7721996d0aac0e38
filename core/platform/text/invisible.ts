import { printable } from '../../base/printable.js';

/** Invisible characters: whitespace other than space and tab, format characters and control characters. */
const INVISIBLE = '(?![ \\t])[\\p{Cc}\\p{Cf}\\p{Z}]';
const first = new RegExp(INVISIBLE, 'u');
const all = new RegExp(INVISIBLE, 'gu');
const BLANK = '[\\p{Cc}\\p{Cf}\\p{Z}]';
const atEnds = new RegExp(`^${BLANK}+|(?<!${BLANK})${BLANK}+$`, 'gu');

/** Much faster than the Unicode classes. */
const isAscii = (text: string): boolean => !/[^\t -~]/.test(text);

/** Trims whitespace and invisible characters. */
export function trimInvisible(text: string): string {
  return isAscii(text) ? text.trim() : text.replace(atEnds, '');
}

/** Like `trimInvisible`, but a name, number or keyword also loses the zero-width characters inside it. */
export function visibleWord(text: string): string {
  return isAscii(text) ? text.trim() : trimInvisible(text.replace(/\p{Cf}/gu, ''));
}

/** The first invisible character, formatted like U+00A0, or undefined. */
export function firstInvisible(text: string): string | undefined {
  const char = isAscii(text) ? undefined : first.exec(text)?.[0];
  return char === undefined ? undefined : codePoint(char);
}

/** Formats a character like U+00A0. */
export function codePoint(char: string): string {
  return `U+${codeOf(char).toUpperCase().padStart(4, '0')}`;
}

/** Escapes control and invisible characters for messages. */
export function visible(text: string): string {
  return printable(text).replace(all, (char) => `\\u{${codeOf(char)}}`);
}

const codeOf = (char: string): string => char.codePointAt(0)!.toString(16);
