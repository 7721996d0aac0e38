import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from '../../base/logger.js';
import { messageOf } from '../../base/errors.js';
import type { RecentLine } from '../../log/recent-lines.js';

/** The file in the state directory that corosync-blackbox passes to qb-blackbox. */
const FLIGHT_DATA_FILE = 'fdata';

/** libqb's ring buffer consists of whole pages, and 64 KiB is a multiple of every page size. */
const PAGE = 65536;
const HEADER = 40;
const CHUNK_HEADER = 8;
const CHUNK_MAGIC = 0xa1a1a1a1;
/** libqb rejects longer messages. The limit includes the format, the text and their terminators. */
const MAX_MESSAGE_BYTES = 512;
const FORMAT = '%s\0';
const MAX_TEXT_BYTES = MAX_MESSAGE_BYTES - FORMAT.length - 1;

/** Writes the most recent log lines to the file that corosync-blackbox prints. */
export class FlightData {
  private writing = false;

  constructor(
    private readonly directory: string,
    private readonly lines: () => readonly RecentLine[],
    private readonly log: Logger,
  ) {}

  /** Replaces the file atomically, so that a concurrent reader gets the previous version. */
  keep(): void {
    if (this.writing) return;
    this.writing = true;
    const path = join(this.directory, FLIGHT_DATA_FILE);
    writeFile(`${path}.new`, flightData(this.lines()), { mode: 0o600 })
      .then(() => rename(`${path}.new`, path))
      .catch((error: unknown) => {
        this.log.log('warning', `Cannot write ${path} for corosync-blackbox: ${messageOf(error)}`);
      })
      .finally(() => (this.writing = false));
  }
}

/** Encodes a libqb blackbox of version 2 around a ring buffer of version 1, with the chunks from offset 0. */
export function flightData(lines: readonly RecentLine[]): Uint8Array {
  const chunks = lines.flatMap(chunksOf);
  const used = chunks.reduce((sum, { length }) => sum + length, 0);
  // The word after the last chunk must be free: in a full ring buffer it would wrap around to the first chunk.
  const ringBytes = Math.ceil((used + CHUNK_HEADER) / PAGE) * PAGE;
  const file = Buffer.alloc(HEADER + ringBytes);
  [0, 0xccbbccbb, 0xbbccbbcc, 2, 0].forEach((word, i) => file.writeUInt32LE(word, i * 4));
  const [words, writeAt, readAt, version] = [ringBytes / 4, used / 4, 0, 1];
  [words, writeAt, readAt, version, words + writeAt + readAt + version].forEach((word, i) =>
    file.writeUInt32LE(word, 20 + i * 4),
  );
  let at = HEADER;
  for (const chunk of chunks) {
    chunk.copy(file, at);
    at += chunk.length;
  }
  return file;
}

/** Encodes a line's severity, subsystem, time and text. A long text continues in further chunks. */
function chunksOf({ rank, subsystem, timeMs, text }: RecentLine): Buffer[] {
  return fragmentsOf(Buffer.from(text.replaceAll('\0', ' '))).map((fragment) => {
    const name = Buffer.from(`${subsystem}\0`);
    const message = Buffer.concat([Buffer.from(FORMAT), fragment, Buffer.from('\0')]);
    const length = 13 + name.length + 16 + 4 + message.length;
    const chunk = Buffer.alloc(CHUNK_HEADER + Math.ceil(length / 4) * 4);
    chunk.writeUInt32LE(length, 0);
    chunk.writeUInt32LE(CHUNK_MAGIC, 4);
    // The line number and tags stay 0. The syslog severity follows.
    let at = CHUNK_HEADER + 8;
    at = chunk.writeUInt8(rank, at);
    at = chunk.writeUInt32LE(name.length, at);
    at += name.copy(chunk, at);
    at = chunk.writeBigInt64LE(BigInt(Math.floor(timeMs / 1000)), at);
    at = chunk.writeBigInt64LE(BigInt(Math.floor(timeMs % 1000) * 1_000_000), at);
    at = chunk.writeUInt32LE(message.length, at);
    message.copy(chunk, at);
    return chunk;
  });
}

/** Splits a text at character boundaries. libqb cannot print an empty text. */
function fragmentsOf(text: Buffer): Buffer[] {
  if (text.length === 0) return [Buffer.from(' ')];
  const fragments: Buffer[] = [];
  for (let from = 0; from < text.length;) {
    let to = Math.min(text.length, from + MAX_TEXT_BYTES);
    while (to < text.length && (text[to]! & 0xc0) === 0x80) to--;
    fragments.push(text.subarray(from, to));
    from = to;
  }
  return fragments;
}
