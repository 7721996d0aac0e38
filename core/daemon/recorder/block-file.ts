import { close, writeSync, writev } from 'node:fs';
import { crc32 } from 'node:zlib';
import { messageOf } from '../../base/errors.js';
import { createRecorderFile } from './create-file.js';
import { BLOCK_HEADER_BYTES, DATA_BLOCK, END_BLOCK, MAGIC, MARK_BLOCK, type StopReason } from './format.js';

const BLOCK_BYTES = 64 * 1024;
/** The recording stops when this much memory is waiting for the disk. */
const MAX_PENDING_BYTES = 128 * BLOCK_BYTES;
/** The least space that is worth overwriting. It holds the longest mark. */
const MIN_OVERWRITTEN_BYTES = 4 * BLOCK_BYTES;
/** A partial block is written after this time, which bounds the loss if the process is killed. */
const FLUSH_MS = 1000;
/** Size of the end block. */
const END_BYTES = BLOCK_HEADER_BYTES + 16;

/**
 * The disk hangs if one write has outlasted this many flushes. Elapsed time cannot show that: a stalled event loop does not see a
 * write's result either, and a recording matters most then. The loop polls for results between any two flushes.
 */
const HUNG_FLUSHES = 2;

/** The signature of `fs.writev`. */
export type WriteBlocks = (
  file: number,
  blocks: readonly Uint8Array[],
  position: number,
  done: (error: NodeJS.ErrnoException | null, written: number) => void,
) => void;

interface Writing {
  readonly block: Buffer;
  readonly length: number;
  readonly position: number;
}

/**
 * A file that is written asynchronously in blocks. At its size limit, new blocks replace the oldest of its second half. A slow or full disk
 * stops the recording, not the node.
 */
export class BlockFile {
  /** The block being filled; its data starts at BLOCK_HEADER_BYTES. */
  block: Buffer = Buffer.allocUnsafe(BLOCK_BYTES);
  /** The write offset in `block`. */
  at = BLOCK_HEADER_BYTES;
  /** Set once the recording has stopped. */
  stopReason: StopReason | undefined;
  isOverwriting = false;
  private readonly file: number;
  /** The position of the first block that may be overwritten. */
  private middle: number | undefined;
  private headerBlocks = Infinity;
  private size = MAGIC.length;
  private unmarkedBytes = Infinity;
  private pendingBytes = 0;
  private position = MAGIC.length;
  private number = 0;
  private readonly idle: Buffer[] = [];
  /** Pending blocks, oldest first; the first `inFlight` of them are being written. */
  private readonly writing: Writing[] = [];
  private inFlight = 0;
  private flushesInFlight = 0;
  private readonly timer: NodeJS.Timeout;

  /**
   * Creates the file with mode 0600, and renames an existing one to NAME.1. Throws the system's error.
   * @param limit maximum file size in bytes
   * @param stopped called once, with a text for the log, if the recording stops before it is closed
   */
  constructor(
    readonly path: string,
    private readonly limit: number,
    private readonly stopped: (reason: StopReason, text: string) => void,
    private readonly writeBlocks: WriteBlocks = writev,
  ) {
    this.file = createRecorderFile(path, MAGIC);
    this.timer = setInterval(() => {
      if (this.inFlight > 0) this.flushesInFlight++;
      this.flush();
    }, FLUSH_MS).unref();
  }

  /** The current file size. */
  get bytes(): number {
    return this.size;
  }

  /** Whether the blocks that are written now may outlast those before them. */
  get needsMarks(): boolean {
    return this.middle !== undefined && this.stopReason === undefined;
  }

  /** The blocks before the oldest mark cannot be read, so marks must be close enough to make that a small loss. */
  get isMarkDue(): boolean {
    return this.unmarkedBytes >= Math.min(this.limit / 16, 4 * BLOCK_BYTES);
  }

  /** The blocks so far, with the one being filled, are never overwritten. */
  endHeader(): void {
    this.headerBlocks = this.number + 1;
  }

  mark(json: string): void {
    this.flush();
    if (this.stopReason !== undefined) return;
    const block = Buffer.allocUnsafe(BLOCK_HEADER_BYTES + Buffer.byteLength(json));
    block.write(json, BLOCK_HEADER_BYTES);
    if (this.makeRoom(block.length)) this.send(block, MARK_BLOCK, block.length);
    this.unmarkedBytes = 0;
  }

  /** Makes room for up to `length` bytes, at most 64, in the block. */
  ensure(length: number): void {
    if (this.at + length > BLOCK_BYTES) this.next();
  }

  /** Appends bytes, which may span blocks. */
  copy(bytes: Uint8Array, offset: number, length: number): void {
    for (const end = offset + length; offset < end;) {
      if (this.at === BLOCK_BYTES) this.next();
      const chunk = Math.min(end - offset, BLOCK_BYTES - this.at);
      // Most chunks are short, and subarray would allocate.
      if (chunk < 128) for (let i = 0; i < chunk; i++) this.block[this.at + i] = bytes[offset + i]!;
      else this.block.set(bytes.subarray(offset, offset + chunk), this.at);
      this.at += chunk;
      offset += chunk;
    }
  }

  /** Queues the current partial block. */
  flush(): void {
    if (this.at > BLOCK_HEADER_BYTES) this.next();
  }

  /** Ends the recording. Later data is discarded. */
  stop(reason: StopReason, text: string): void {
    if (this.stopReason !== undefined) return;
    this.stopReason = reason;
    const end = Buffer.alloc(END_BYTES);
    end.write(reason, BLOCK_HEADER_BYTES, 'latin1');
    this.send(end, END_BLOCK, BLOCK_HEADER_BYTES + reason.length);
    this.at = BLOCK_HEADER_BYTES;
    if (reason !== 'closed') this.stopped(reason, text);
  }

  /** Writes all pending blocks synchronously, for use at process exit, unless the disk is known to hang. */
  close(): void {
    this.flush();
    this.stop('closed', '');
    if (this.flushesInFlight >= HUNG_FLUSHES) return;
    try {
      for (const { block, length, position } of this.writing) writeSync(this.file, block, 0, length, position);
    } catch {
      // The asynchronous write of the same bytes reports the error, if the process lives long enough.
    }
  }

  private next(): void {
    if (this.stopReason !== undefined) {
      this.at = BLOCK_HEADER_BYTES;
      return;
    }
    const { block, at } = this;
    if (!this.makeRoom(at)) return;
    this.block = this.idle.pop() ?? Buffer.allocUnsafe(BLOCK_BYTES);
    this.at = BLOCK_HEADER_BYTES;
    this.send(block, DATA_BLOCK, at);
  }

  /** Moves to where a block of this length fits, or stops the recording. */
  private makeRoom(length: number): boolean {
    const { position, limit } = this;
    if (this.number >= this.headerBlocks && position >= limit / 2 && limit - position >= MIN_OVERWRITTEN_BYTES)
      this.middle ??= position;
    const fits = position + length + END_BYTES <= limit;
    if (this.pendingBytes >= MAX_PENDING_BYTES) this.stop('behind', `the disk is too slow`);
    else if (!fits && this.middle === undefined)
      this.stop('full', `the file has reached its limit of ${limit} bytes (system.flight_recorder_limit)`);
    else if (!fits) [this.position, this.isOverwriting] = [this.middle!, true];
    return this.stopReason === undefined;
  }

  private send(block: Buffer, kind: number, length: number): void {
    block.writeUInt32LE(kind, 0);
    block.writeUInt32LE(length - BLOCK_HEADER_BYTES, 4);
    block.writeUInt32LE(this.number++, 8);
    block.writeUInt32LE(crc32(block.subarray(BLOCK_HEADER_BYTES, length)), 12);
    this.writing.push({ block, length, position: this.position });
    this.position += length;
    this.size = Math.max(this.size, this.position);
    this.unmarkedBytes += length;
    this.pendingBytes += block.length;
    this.write();
  }

  /** One write at a time, so that a hung disk blocks only one thread of the pool. */
  private write(): void {
    if (this.inFlight > 0 || this.writing.length === 0) return;
    const turn = this.writing.findIndex(({ position }, i) => i > 0 && position <= this.writing[i - 1]!.position);
    const blocks = this.writing
      .slice(0, turn < 0 ? undefined : turn)
      .map(({ block, length }) => block.subarray(0, length));
    this.inFlight = blocks.length;
    const total = blocks.reduce((sum, block) => sum + block.length, 0);
    this.writeBlocks(this.file, blocks, this.writing[0]!.position, (error, written) =>
      this.written(total, error, written),
    );
  }

  private written(total: number, error: NodeJS.ErrnoException | null, written: number): void {
    for (const { block } of this.writing.splice(0, this.inFlight)) {
      this.pendingBytes -= block.length;
      if (block.length === BLOCK_BYTES) this.idle.push(block);
    }
    this.inFlight = this.flushesInFlight = 0;
    if (error !== null || written < total) {
      this.stop(
        'write failed',
        `${this.path} cannot be written: ${error === null ? 'the disk is full' : messageOf(error)}`,
      );
    }
    this.write();
    // The last write has completed.
    if (this.stopReason !== undefined && this.inFlight === 0) {
      clearInterval(this.timer);
      close(this.file, () => undefined);
    }
  }
}
