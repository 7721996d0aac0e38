import { spawn } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execFileSync } from '../../../support/commands.js';

/** What is said to the program, and by it: see frames.h. */
export const Order = { CALL: 0, DIRECT: 1, RETURN: 2, CONNECTED: 3, EVENT: 4, ENDED: 5, TIME: 6, HELD: 0x100 } as const;
export const Word = { HELLO: 0, ANSWER: 1, CALLBACK: 2, CONNECT: 3, SEND: 4, CLOSE: 5, IDLE: 6 } as const;

const LENGTH_BYTES = 4;
const CHUNK_BYTES = 256 * 1024;

/** A program, and frames to and from it that this process waits for: meanwhile it does nothing else. */
export class Frames {
  readonly pid: number;
  /** The program has ended by itself. */
  hasEnded = false;
  private readonly input: number;
  private readonly output: number;
  private buffer = Buffer.alloc(CHUNK_BYTES);
  private from = 0;
  private to = 0;

  constructor([program, ...words]: readonly string[]) {
    const directory = mkdtempSync(join(tmpdir(), 'ais-'));
    const [orders, answers] = [join(directory, 'orders'), join(directory, 'words')];
    execFileSync('mkfifo', [orders, answers]);
    // Opened for both ways, a pipe does not wait for its other end.
    const both = [orders, answers].map((path) => openSync(path, 'r+'));
    const theirs = [openSync(orders, 'r'), openSync(answers, 'w')];
    this.output = openSync(orders, 'w');
    this.input = openSync(answers, 'r');
    for (const descriptor of both) closeSync(descriptor);
    rmSync(directory, { recursive: true });
    // The first thing that a sanitizer finds ends the program.
    const env = { ...process.env, TSAN_OPTIONS: 'halt_on_error=1' };
    const child = spawn(program!, words, { env, stdio: ['ignore', 'inherit', 'inherit', ...theirs] });
    child.unref();
    this.pid = child.pid!;
    for (const descriptor of theirs) closeSync(descriptor);
  }

  say(parts: readonly Uint8Array[]): void {
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    const frame = Buffer.concat([u32(length), ...parts]);
    for (let at = 0; at < frame.length;) at += writeSync(this.output, frame, at);
  }

  /** The next frame: good until the one after it. */
  next(): Buffer {
    this.have(LENGTH_BYTES);
    const length = LENGTH_BYTES + this.buffer.readUInt32LE(this.from);
    this.have(length);
    this.from += length;
    return this.buffer.subarray(this.from - length + LENGTH_BYTES, this.from);
  }

  /** Ends the program. */
  close(): void {
    closeSync(this.output);
    closeSync(this.input);
  }

  private have(length: number): void {
    if (this.to - this.from >= length) return;
    const buffer = length > this.buffer.length ? Buffer.alloc(2 * length) : this.buffer;
    this.buffer.copy(buffer, 0, this.from, this.to);
    this.to -= this.from;
    this.from = 0;
    this.buffer = buffer;
    while (this.to < length) {
      const got = readSync(this.input, buffer, this.to, buffer.length - this.to, null);
      if (got === 0) {
        this.hasEnded = true;
        throw new Error('the C program has ended; what it said is above');
      }
      this.to += got;
    }
  }
}

export function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value >>> 0);
  return bytes;
}

export function u64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt.asUintN(64, value));
  return bytes;
}
