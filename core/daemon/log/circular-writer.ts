import { SEVERITIES } from '../../base/logger.js';
import type { LogLine } from '../../base/log-line.js';
import type { Configuration } from '../../base/ring.js';

/**
 * The first line of a blackbox file. Each further line is a CRC-32 in hexadecimal, a space, and a `LogRecord` as JSON. At its size limit
 * the writer begins again behind this line, so only the records' numbers give their order. Zeros may follow the last line.
 * native/blackbox has the same format in C.
 */
export const CIRCULAR_HEADER = 'chorale blackbox 1\n';
export const CRC_DIGITS = 8;

const MAX_TEXT_LENGTH = 4000;
const MAX_SUBSYSTEM_LENGTH = 32;
const MAX_MEMBERS = 512;
/** JSON takes at most six bytes for a character, and eleven for a member. */
const MAX_LINE_BYTES = 6 * (MAX_TEXT_LENGTH + MAX_SUBSYSTEM_LENGTH) + 11 * MAX_MEMBERS + 256;
/** The first record of a ring may be overwritten, so its members are repeated after this many records. */
const MEMBERS_PERIOD = 64;

const DIGITS = '0123456789abcdef';
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, crc) => {
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

export type Ring = Pick<Configuration, 'ringId' | 'members'>;

/** A file that already begins with CIRCULAR_HEADER. */
export interface CircularFile {
  /** At least 64 KiB, which holds two of the longest lines. */
  readonly maxBytes: number;
  write(bytes: Uint8Array, length: number, position: number): void;
  eraseFrom(position: number): void;
}

/** Encodes each record in one buffer, because `JSON.stringify` and zlib's `crc32` would allocate on the ring's thread. */
export class CircularWriter {
  private readonly bytes = new Uint8Array(MAX_LINE_BYTES);
  private length = 0;
  private position = CIRCULAR_HEADER.length;
  private ring: Ring | undefined;

  constructor(private readonly file: CircularFile) {}

  write(number: number, line: Omit<LogLine, 'facility'>, nodeId?: number, ring?: Ring, sequence = 0): void {
    this.length = CRC_DIGITS;
    this.number(' {"number":', number);
    this.number(',"timeMs":', line.timeMs);
    this.string(',"severity":', SEVERITIES[line.rank]!, MAX_SUBSYSTEM_LENGTH);
    this.string(',"subsystem":', line.subsystem, MAX_SUBSYSTEM_LENGTH);
    this.string(',"text":', line.text, MAX_TEXT_LENGTH, ' ...');
    if (nodeId !== undefined) this.number(',"nodeId":', nodeId);
    if (ring !== undefined) this.place(ring, sequence, ring !== this.ring || number % MEMBERS_PERIOD === 0);
    this.ring = ring;
    this.ascii('}');
    this.checksum();
    this.ascii('\n');
    if (this.position + this.length > this.file.maxBytes) {
      // The rest of the file is older than the records that are overwritten next, and would look like a gap.
      this.file.eraseFrom(this.position);
      this.position = CIRCULAR_HEADER.length;
    }
    this.file.write(this.bytes, this.length, this.position);
    this.position += this.length;
  }

  private place({ ringId, members }: Ring, sequence: number, hasMembers: boolean): void {
    this.number(',"ring":"', ringId.representative);
    this.number('.', ringId.seq, 16);
    this.number('","sequence":', sequence);
    if (!hasMembers || members.length === 0 || members.length > MAX_MEMBERS) return;
    for (let i = 0; i < members.length; i++) this.number(i === 0 ? ',"members":[' : ',', members[i]!);
    this.ascii(']');
  }

  private checksum(): void {
    const { bytes, length } = this;
    let crc = -1;
    for (let i = CRC_DIGITS + 1; i < length; i++) crc = CRC_TABLE[(crc ^ bytes[i]!) & 0xff]! ^ (crc >>> 8);
    for (let i = 0; i < CRC_DIGITS; i++) bytes[i] = DIGITS.charCodeAt((~crc >>> (28 - 4 * i)) & 15);
  }

  private ascii(text: string): void {
    for (let i = 0; i < text.length; i++) this.bytes[this.length++] = text.charCodeAt(i);
  }

  private number(prefix: string, value: number, base = 10, minDigits = 1): void {
    this.ascii(prefix);
    let digits = 1;
    for (let rest = value; rest >= base; rest = Math.floor(rest / base)) digits++;
    digits = Math.max(digits, minDigits);
    for (let i = digits - 1, rest = Math.max(0, Math.floor(value)); i >= 0; i--, rest = Math.floor(rest / base))
      this.bytes[this.length + i] = DIGITS.charCodeAt(rest % base);
    this.length += digits;
  }

  private string(prefix: string, text: string, maxLength: number, cutMark = ''): void {
    this.ascii(prefix);
    this.ascii('"');
    for (let i = 0; i < text.length && i < maxLength; i++) {
      const code = text.charCodeAt(i);
      if (code === 0x22) this.ascii('\\"');
      else if (code === 0x5c) this.ascii('\\\\');
      else if (code === 0x0a) this.ascii('\\n');
      else if (code < 0x20 || (code >= 0xd800 && code < 0xe000)) this.number('\\u', code, 16, 4);
      else this.utf8(code);
    }
    if (text.length > maxLength) this.ascii(cutMark);
    this.ascii('"');
  }

  private utf8(code: number): void {
    const { bytes } = this;
    if (code >= 0x800) {
      bytes[this.length++] = 0xe0 | (code >> 12);
      bytes[this.length++] = 0x80 | ((code >> 6) & 0x3f);
    } else if (code >= 0x80) bytes[this.length++] = 0xc0 | (code >> 6);
    bytes[this.length++] = code < 0x80 ? code : 0x80 | (code & 0x3f);
  }
}
