import { attempt } from './errors.js';

/** The decoded text of a hand-edited file. */
export interface DecodedText {
  readonly text: string;
  /** The numbers of the lines that are not valid UTF-8, and were decoded as Latin-1. */
  readonly byteLines: ReadonlySet<number>;
  /** Features that would break a program that reads raw bytes, as Corosync does. */
  readonly oddities: readonly Oddity[];
}

export type Oddity = 'utf-16' | 'byte-order mark' | 'carriage returns';

/** Decodes a file in any of the encodings that editors commonly use. */
export function decodeText(bytes: Buffer): DecodedText {
  const wide = wideEncodingOf(bytes);
  const { text, byteLines } =
    wide === undefined
      ? narrowText(bytes)
      : { text: new TextDecoder(wide).decode(bytes), byteLines: new Set<number>() };
  const oddities: Oddity[] = [];
  if (wide !== undefined) oddities.push('utf-16');
  else if (text.startsWith('\ufeff')) oddities.push('byte-order mark');
  if (hasOnlyCarriageReturns(text)) oddities.push('carriage returns');
  return { text: normalizedText(text), byteLines, oddities };
}

/** The text without a byte-order mark, and with a newline between its lines. */
export function normalizedText(text: string): string {
  const bare = text.replace(/^\ufeff+/, '');
  return hasOnlyCarriageReturns(bare) ? bare.replaceAll('\r', '\n') : bare;
}

/** Old Macintosh editors end lines with a carriage return alone. */
const hasOnlyCarriageReturns = (text: string): boolean => !text.includes('\n') && /\r[^\r]/.test(text);

/** UTF-16 has a byte-order mark, or every other byte of its first letters is zero. */
function wideEncodingOf(bytes: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  const start = bytes.toString('latin1', 0, 8);
  if (/^\xff\xfe|^(?:[^\0]\0){4}/.test(start)) return 'utf-16le';
  return /^\xfe\xff|^(?:\0[^\0]){4}/.test(start) ? 'utf-16be' : undefined;
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function utf8Of(bytes: Buffer): string | undefined {
  return attempt(() => utf8.decode(bytes));
}

function narrowText(bytes: Buffer): { text: string; byteLines: ReadonlySet<number> } {
  const byteLines = new Set<number>();
  const whole = utf8Of(bytes);
  if (whole !== undefined) return { text: whole, byteLines };
  // The lines may come from different editors, so each is decoded separately.
  const lines: string[] = [];
  for (let start = 0; start <= bytes.length;) {
    const newline = bytes.indexOf(10, start);
    const end = newline < 0 ? bytes.length : newline;
    const line = bytes.subarray(start, end);
    const known = utf8Of(line);
    lines.push(known ?? line.toString('latin1'));
    if (known === undefined) byteLines.add(lines.length);
    start = end + 1;
  }
  return { text: lines.join('\n'), byteLines };
}
