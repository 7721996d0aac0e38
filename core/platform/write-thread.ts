import { writev } from 'node:fs';
import { getSystemErrorMap } from 'node:util';
import { attempt } from '../base/errors.js';
import { loadNative } from './native.js';
import type { NativeFileWriter } from './native.js';

/** A longer write takes so long that the handover to the thread pool does not matter. */
const BUFFER_BYTES = 64 * 1024;

/** `error` is the text of a failure. */
export type Written = (error: string | undefined, bytes: number) => void;

let thread: { readonly native: NativeFileWriter; readonly buffer: Uint8Array } | undefined;
/** The callback of the thread's write in progress. */
let pending: Written | undefined;

function written(result: number): void {
  const done = pending!;
  pending = undefined;
  if (result >= 0) done(undefined, result);
  else done(`${getSystemErrorMap().get(result)?.join(': ') ?? `error ${-result}`}, write`, 0);
}

/** Writes `length` bytes, the sum of the parts. A short write goes to a thread of its own if that is free, and any other to the pool. */
export function writeParts(
  fd: number,
  parts: readonly Uint8Array[],
  length: number,
  offset: number,
  done: Written,
): void {
  if (length > BUFFER_BYTES || thread === undefined || pending !== undefined) {
    return writev(fd, parts, offset, (error, bytes) => done(error?.message, bytes));
  }
  for (let i = 0, at = 0; i < parts.length; at += parts[i++]!.length) thread.buffer.set(parts[i]!, at);
  pending = done;
  thread.native.write(fd, length, offset);
}

export function startWriteThread(): void {
  // The pool does the writes of a process that has reached its limit of threads.
  thread ??= attempt(() => {
    const buffer = new Uint8Array(BUFFER_BYTES);
    return { buffer, native: new (loadNative().FileWriter)(buffer.buffer, written) };
  });
}
