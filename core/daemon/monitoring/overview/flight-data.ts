import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Writer } from '../../../base/writer.js';
import type { Logger } from '../../../base/logger.js';
import { messageOf } from '../../../base/errors.js';
import type { RecentLine } from '../../log/recent-lines.js';
import { temporaryOfNode } from '../../../platform/durable-file.js';

/** The file that corosync-blackbox passes to qb-blackbox. */
const FLIGHT_DATA_FILE = 'fdata';

/** libqb's ring buffer consists of whole pages, and 64 KiB is a multiple of every page size. */
const PAGE = 65536;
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
    private readonly nodeId: number,
    private readonly lines: () => readonly RecentLine[],
    private readonly log: Logger,
  ) {}

  /** Replaces the file atomically, so that a concurrent reader gets the previous version. */
  async keep(): Promise<void> {
    if (this.writing) return;
    this.writing = true;
    const path = join(this.directory, FLIGHT_DATA_FILE);
    const temporary = temporaryOfNode(path, this.nodeId);
    try {
      const bytes = flightData(this.lines());
      // An existing file would keep its mode, and a link would lead the lines elsewhere.
      await rm(temporary, { force: true });
      // corosync-blackbox reads the file right after its request, so there is no time for the syncs of `replaceFile`.
      await writeFile(temporary, bytes, { mode: 0o600, flag: 'wx' });
      await rename(temporary, path);
    } catch (error) {
      this.log.log('warning', `Cannot write ${path} for corosync-blackbox: ${messageOf(error)}`);
    } finally {
      this.writing = false;
    }
  }
}

/** Encodes a libqb blackbox of version 2 around a ring buffer of version 1, with the chunks from offset 0. */
export function flightData(lines: readonly RecentLine[]): Uint8Array {
  const chunks = new Writer();
  for (const line of lines) writeChunks(chunks, line);
  const used = chunks.length;
  // The word after the last chunk must be free: in a full ring buffer it would wrap around to the first chunk.
  const ringBytes = Math.ceil((used + CHUNK_HEADER) / PAGE) * PAGE;
  const [words, writeAt, readAt, version] = [ringBytes / 4, used / 4, 0, 1];
  const header = new Writer().u32s([0, 0xccbbccbb, 0xbbccbbcc, 2, 0]);
  header.u32s([words, writeAt, readAt, version, words + writeAt + readAt + version]);
  return Buffer.concat([header.bytes, chunks.bytes], header.length + ringBytes);
}

/** Encodes a line's severity, subsystem, time and text. A long text continues in further chunks. */
function writeChunks(chunks: Writer, { rank, subsystem, timeMs, text }: RecentLine): void {
  for (const fragment of fragmentsOf(Buffer.from(text.replaceAll('\0', ' ')))) {
    const name = Buffer.from(`${subsystem}\0`);
    const message = Buffer.concat([Buffer.from(FORMAT), fragment, Buffer.from('\0')]);
    const length = 13 + name.length + 16 + 4 + message.length;
    // The line number and tags are 0. The syslog severity follows.
    chunks.u32s([length, CHUNK_MAGIC, 0, 0]).u8(rank).u32(name.length).put(name);
    chunks.u64(Math.floor(timeMs / 1000)).u64(Math.floor(timeMs % 1000) * 1_000_000);
    chunks.u32(message.length).put(message);
    chunks.put(new Uint8Array(-length & 3));
  }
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
