/// <reference lib="esnext.disposable" preserve="true" />
import { closeSync, ftruncateSync, writeSync } from 'node:fs';
import { inspect } from 'node:util';
import { messageOf } from '../../base/errors.js';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import { CIRCULAR_HEADER, CircularWriter } from '../../daemon/log/circular-writer.js';
import { createRecorderFile } from '../../daemon/recorder/create-file.js';
import { LogError } from './entry.js';

const BYTES = { min: 2 ** 16, default: 2 ** 22, max: 2 ** 28 } as const;

/** The options of `openFlightRecorder`. */
export interface ProgramRecorderOptions {
  /** The size at which new records replace the oldest, from 64 KiB to 256 MiB. Default: 4 MiB. */
  readonly maxBytes?: number;
}

/** A flight recorder for a program's own records. */
export interface ProgramRecorder extends Disposable {
  /**
   * Records the values, joined by spaces and cut at 4,000 characters. When it returns, the record outlasts any end of the process.
   * A failure of the disk causes one warning of the process, and no exception.
   */
  record(severity: Severity, subsystem: string, ...values: unknown[]): void;
  /** Closes the file, which stays. Later records are ignored. */
  close(): void;
}

/**
 * Starts a flight recorder, whose file `chorale log` and `readLog` read. An existing file gets the suffix `.1`, so that a restart keeps
 * the records of the crash. An uncaught exception is recorded too. Throws a LogError.
 */
export function openFlightRecorder(
  path: string,
  { maxBytes = BYTES.default }: ProgramRecorderOptions = {},
): ProgramRecorder {
  if (!(Number.isInteger(maxBytes) && maxBytes >= BYTES.min && maxBytes <= BYTES.max))
    throw new LogError(`maxBytes is ${inspect(maxBytes)}; give a whole number from ${BYTES.min} to ${BYTES.max}`);
  let file: number | undefined = create(path);
  let number = 0;
  let hasWarned = false;

  const writer = new CircularWriter({
    maxBytes,
    write: (bytes, length, position) => {
      if (writeSync(file!, bytes, 0, length, position) < length) throw new Error('the disk is full');
    },
    eraseFrom: (position) => ftruncateSync(file!, position),
  });

  const record: ProgramRecorder['record'] = (severity, name, ...values) => {
    if (!SEVERITIES.includes(severity))
      throw new LogError(`${inspect(severity)} is no severity; give one of ${SEVERITIES.join(', ')}`);
    if (file === undefined) return;
    const line = {
      timeMs: Date.now(),
      rank: SEVERITIES.indexOf(severity),
      subsystem: String(name),
      text: textOf(values),
    };
    try {
      writer.write(++number, line);
    } catch (error) {
      if (!hasWarned) process.emitWarning(`The flight recorder cannot write ${path}: ${messageOf(error)}`);
      hasWarned = true;
    }
  };
  const recordCrash = (error: unknown): void => record('crit', 'MAIN', 'Uncaught', error);
  process.on('uncaughtExceptionMonitor', recordCrash);

  function close(): void {
    process.off('uncaughtExceptionMonitor', recordCrash);
    if (file !== undefined) closeSync(file);
    file = undefined;
  }
  return { record, close, [Symbol.dispose]: close };
}

function textOf(values: readonly unknown[]): string {
  return values
    .map((value) => (typeof value === 'string' ? value : inspect(value, { breakLength: Infinity, compact: true })))
    .join(' ');
}

function create(path: string): number {
  try {
    return createRecorderFile(path, CIRCULAR_HEADER);
  } catch (cause) {
    throw new LogError(`${path} cannot be created: ${messageOf(cause)}; name a file that this user may write`, {
      cause,
    });
  }
}
