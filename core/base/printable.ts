/** Control characters but the tab, line separators, and the characters that change the direction of text. */
const UNPRINTABLE = /[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028\u2029\p{Bidi_Control}]/gu;
/** In a string of one character per byte: a well-formed UTF-8 sequence of several bytes, or a byte that a name must escape. */
const NOT_PLAIN =
  /([\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf]|(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf])[\x80-\xbf])|[\t\x80-\xff]|\\(?=x)/g;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

const escapeByte = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`;

/** Text that cannot move the cursor, end the line or reorder it: each UTF-8 byte of such a character becomes \xNN. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (char) => Array.from(encoder.encode(char), escapeByte).join(''));
}

/**
 * A name for display, from its bytes or from its key of one character per byte. Valid UTF-8 is shown as by `printable`. Invalid bytes,
 * tabs and a backslash before an x become \xNN too, so that different names never look like the same escape.
 */
export function printableName(name: Uint8Array | string): string {
  const key = typeof name === 'string' ? name : Array.from(name, (byte) => String.fromCharCode(byte)).join('');
  const text = key.replace(NOT_PLAIN, (found, sequence?: string) =>
    sequence === undefined
      ? escapeByte(found.charCodeAt(0))
      : decoder.decode(Uint8Array.from(sequence, (char) => char.charCodeAt(0))),
  );
  return printable(text);
}
