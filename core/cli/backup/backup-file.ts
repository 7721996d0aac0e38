import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import type { DurableState } from '../../client/protocol/control.js';
import {
  BLOCK_HEADER_BYTES,
  blockSize,
  checkedBody,
  decodeHeader,
  encodeBlock,
} from '../../replication/storage/blocks.js';
import type { Position } from '../../replication/storage/format.js';
import { bodiesOf, recordsOf } from '../../replication/storage/snapshot-file.js';
import { CommandError } from '../../client/command/context.js';
import { CommandExit } from '../../client/command/exit-codes.js';

// The format is described in core/replication/storage/README.md.

const NAME = 'chorale backup ';
const MAGIC = Buffer.from(`${NAME}1`.padEnd(BLOCK_HEADER_BYTES - 1) + '\n');
/** The file number in the headers of a backup's blocks. */
const FILE = 0xffff_ffff;

/** The first byte of a block's body. The rest is a list of records. */
export const Section = { SERVICE: 1, SNAPSHOT: 2, ENTRIES: 3, END: 4 } as const;

/** The one record of a SERVICE block, as JSON. */
export interface ServiceHeader {
  readonly service: string;
  readonly snapshot: Position;
  readonly hasSnapshot: boolean;
  /** The index of the last entry. */
  readonly index: number;
  /** The log's metadata in base64, with its digest and its skipped entries. */
  readonly metadata?: string;
}

/** The one record of the END block, as JSON. */
export interface BackupTrailer extends Pick<DurableState, 'missing'> {
  readonly takenAt: string;
  readonly version: string;
}

export class BackupWriter {
  /** Setting it back discards the later blocks. */
  size = MAGIC.length;

  constructor(private readonly file: FileHandle) {}

  async write(section: number, records: Iterable<Uint8Array>): Promise<void> {
    for (const body of bodiesOf(records)) {
      await this.writeAt(this.size, Buffer.concat(encodeBlock(FILE, this.size, [Uint8Array.of(section), body])));
      this.size += blockSize(1 + body.length);
    }
  }

  writeJson(section: number, value: ServiceHeader | BackupTrailer): Promise<void> {
    return this.write(section, [Buffer.from(JSON.stringify(value))]);
  }

  async finish(trailer: BackupTrailer): Promise<void> {
    await this.writeJson(Section.END, trailer);
    await this.writeAt(0, MAGIC);
    await this.file.truncate(this.size);
    await this.file.sync();
  }

  private async writeAt(position: number, bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      at += (await this.file.write(bytes, at, bytes.length - at, position + at)).bytesWritten;
    }
  }
}

/** A regular file, and the name that the operator knows it by. */
export interface BackupSource {
  readonly path: string;
  readonly name: string;
}

/** Whether a stream that begins so is worth reading on. */
export const mayBeBackup = (start: Uint8Array): boolean =>
  NAME.startsWith(Buffer.from(start.subarray(0, NAME.length)).toString());

/** Reads a backup block by block. Every method throws a CommandError if the file is not a complete, undamaged backup. */
export class BackupReader {
  readonly size: number;
  offset = MAGIC.length;
  private readonly fd: number;
  private next: { readonly section: number; readonly records: Uint8Array[] } | undefined;

  constructor(private readonly source: BackupSource) {
    this.fd = openSync(source.path, 'r');
    try {
      const stats = fstatSync(this.fd);
      this.size = stats.size;
      if (!stats.isFile()) throw this.failure('is not a regular file: name the file that "chorale backup" wrote');
      const magic = Buffer.from(this.read(0, MAGIC.length));
      if (magic.equals(MAGIC)) return;
      if (magic.length === MAGIC.length && magic.toString().startsWith(NAME)) {
        throw this.failure('has a format that this version cannot read: restore it with the version that wrote it');
      }
      throw this.failure(
        'is not a backup: name a file that "chorale backup" wrote, and decompress it if it is compressed',
      );
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** The section of the next block. */
  get section(): number {
    return (this.next ??= this.readBlock()).section;
  }

  /** The records of the next blocks, as long as they belong to `section`. */
  *records(section: number): Generator<Uint8Array, void> {
    while (this.section === section) yield* this.take();
  }

  json<T>(section: number): T {
    if (this.section !== section) throw this.damaged();
    try {
      return JSON.parse(Buffer.from(this.take()[0]!).toString()) as T;
    } catch {
      throw this.damaged();
    }
  }

  damaged(): CommandError {
    return this.failure(`is damaged or cut off near byte ${this.offset}: copy it again, or use another backup`);
  }

  close(): void {
    closeSync(this.fd);
  }

  private take(): Uint8Array[] {
    const { records } = this.next!;
    this.next = undefined;
    return records;
  }

  private readBlock(): { section: number; records: Uint8Array[] } {
    const header = decodeHeader(this.read(this.offset, BLOCK_HEADER_BYTES), FILE, this.offset);
    if (header === undefined || this.offset + header.size > this.size) throw this.damaged();
    const body = checkedBody(header, this.read(this.offset + BLOCK_HEADER_BYTES, header.size - BLOCK_HEADER_BYTES));
    const records = body && recordsOf(body.subarray(1));
    if (body === undefined || records === undefined) throw this.damaged();
    this.offset += header.size;
    return { section: body[0]!, records };
  }

  private read(position: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, readSync(this.fd, bytes, 0, length, position));
  }

  private failure(text: string): CommandError {
    return new CommandError(CommandExit.FAILED, `${this.source.name} ${text}`);
  }
}
