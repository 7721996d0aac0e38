import { fillWith } from '../base/bytes.js';
import { attempt, messageOf } from '../base/errors.js';
import { systemError } from './blocking-calls.js';
import type { OpenFile } from './file-system.js';
import { optionalNative, type NativeFileWriter } from './native.js';

/** A longer write takes so long that the handover to the node's pool of threads does not matter. */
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
  else done(systemError(result, 'write').message, 0);
}

/** Writes `length` bytes, the sum of the parts. A short write goes to a thread of its own if that is free, and any other to the pool. */
export function writeParts(
  file: OpenFile,
  parts: readonly Uint8Array[],
  length: number,
  offset: number,
  done: Written,
): void {
  if (length > BUFFER_BYTES || thread === undefined || pending !== undefined) {
    // Outside the promise chain, an exception of `done` is not a rejection.
    return void file.write(parts, offset).then(
      () => process.nextTick(done, undefined, length),
      (error: unknown) => process.nextTick(done, messageOf(error), 0),
    );
  }
  fillWith(thread.buffer, parts);
  pending = done;
  thread.native.write(file.fd, length, offset);
}

export function startWriteThread(): void {
  // The pool does the writes of a process that has no addon, or has reached its limit of threads.
  const addon = optionalNative();
  if (addon === undefined) return;
  thread ??= attempt(() => {
    const buffer = new Uint8Array(BUFFER_BYTES);
    return { buffer, native: new addon.FileWriter(buffer.buffer, written) };
  });
}
