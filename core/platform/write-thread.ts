import { writev } from 'node:fs';
import { getSystemErrorMap } from 'node:util';
import { attempt } from '../base/errors.js';
import { loadNative } from './native.js';
import type { NativeFileWriter } from './native.js';

/** A longer write takes so long that the handover to the thread pool does not matter. */
const BUFFER_BYTES = 64 * 1024;

/** `error` is the text of a failure. */
export type Written = (error: string | undefined, bytes: number) => void;

class WriteThread {
  private readonly buffer = new Uint8Array(BUFFER_BYTES);
  private readonly native: NativeFileWriter = new (loadNative().FileWriter)(this.buffer.buffer, (result) =>
    this.written(result),
  );
  private done: Written | undefined;

  get isFree(): boolean {
    return this.done === undefined;
  }

  write(fd: number, parts: readonly Uint8Array[], offset: number, done: Written): void {
    let length = 0;
    for (const part of parts) {
      this.buffer.set(part, length);
      length += part.length;
    }
    this.done = done;
    this.native.write(fd, length, offset);
  }

  private written(result: number): void {
    const done = this.done!;
    this.done = undefined;
    if (result >= 0) done(undefined, result);
    else done(`${getSystemErrorMap().get(result)?.join(': ') ?? `error ${-result}`}, write`, 0);
  }
}

let thread: WriteThread | undefined;

/** Writes `length` bytes, the sum of the parts. A short write goes to a thread of its own if that is free, and any other to the pool. */
export function writeParts(
  fd: number,
  parts: readonly Uint8Array[],
  length: number,
  offset: number,
  done: Written,
): void {
  if (length <= BUFFER_BYTES && thread?.isFree === true) thread.write(fd, parts, offset, done);
  else writev(fd, parts, offset, (error, bytes) => done(error?.message, bytes));
}

export function startWriteThread(): void {
  // The pool does the writes of a process that has reached its limit of threads.
  thread ??= attempt(() => new WriteThread());
}
