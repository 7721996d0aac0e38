import { close, constants, fchmod, fstat, open, openSync, write } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { attempt } from '../../base/errors.js';
import type { LineDestination } from '../../platform/native-calls.js';
import type { Sink } from './sink.js';

const closeFile = promisify(close);
const openFile = promisify(open);
const statFile = promisify(fstat);
const chmodFile = promisify(fchmod);
const writeFile = promisify(write);

/** The delay before a write to a slow reader is retried. */
const RETRY_MS = 20;
/** O_NONBLOCK: opening a pipe must not wait for a reader. */
const APPEND = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_NONBLOCK;
/** A log has the output of components and handlers, so it is not for all users. */
const MODE = 0o640;
const NEW_LINE = 10;
const NOT_OPEN = -1;

/**
 * Writes through the thread pool, so that a slow disk or a blocked reader never stalls the ring. `process.stderr` would write
 * synchronously.
 */
export class DescriptorSink implements Sink {
  /** The current operation on the descriptor; the next one waits for it. */
  private last: Promise<void> = Promise.resolve();
  /** A full disk left a partial line. */
  private torn = false;

  constructor(protected descriptor: number) {}

  write(lines: readonly string[]): Promise<void> {
    return this.inTurn(() => this.writeAll(Buffer.from(`${this.torn ? '\n' : ''}${lines.join('\n')}\n`)));
  }

  destination(prefix: string): LineDestination {
    return { kind: 'descriptor', fd: this.descriptor, prefix };
  }

  protected inTurn(action: () => Promise<void>): Promise<void> {
    const done = this.last.then(action);
    this.last = done.catch(() => undefined);
    return done;
  }

  protected async writeAll(bytes: Buffer): Promise<void> {
    for (let offset = 0; offset < bytes.length;) {
      try {
        const { bytesWritten } = await writeFile(this.descriptor, bytes, offset, bytes.length - offset, null);
        offset += bytesWritten;
        this.torn = bytes[offset - 1] !== NEW_LINE;
      } catch (error) {
        // Another process may have made standard error non-blocking: it is temporarily full, not closed.
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
        await sleep(RETRY_MS);
      }
    }
  }
}

/** A log file; lines are appended. */
export class FileSink extends DescriptorSink {
  /**
   * @param mayOpenLater each write tries to open the file, if that fails now
   * @throws the system's error if the file cannot be written
   */
  constructor(
    private readonly path: string,
    mayOpenLater = false,
  ) {
    super(mayOpenLater ? (attempt(() => openSync(path, APPEND, MODE)) ?? NOT_OPEN) : openSync(path, APPEND, MODE));
    if (this.descriptor !== NOT_OPEN) void this.inTurn(() => closeToOthers(this.descriptor));
  }

  /** By name, because a rotation closes the descriptor. */
  override destination(prefix: string): LineDestination {
    return { kind: 'file', path: this.path, prefix };
  }

  reopen(): Promise<void> {
    return this.inTurn(async () => {
      const old = this.descriptor;
      this.descriptor = await openLog(this.path);
      if (old !== NOT_OPEN) await closeFile(old);
    });
  }

  close(): Promise<void> {
    return this.inTurn(async () => (this.descriptor === NOT_OPEN ? undefined : closeFile(this.descriptor)));
  }

  protected override async writeAll(bytes: Buffer): Promise<void> {
    if (this.descriptor === NOT_OPEN) this.descriptor = await openLog(this.path);
    await super.writeAll(bytes);
  }
}

async function openLog(path: string): Promise<number> {
  const descriptor = await openFile(path, APPEND, MODE);
  await closeToOthers(descriptor);
  return descriptor;
}

/** Corosync or logrotate may have created the file for all users. */
async function closeToOthers(descriptor: number): Promise<void> {
  try {
    const stats = await statFile(descriptor);
    if (stats.isFile() && (stats.mode & 0o007) !== 0) await chmodFile(descriptor, stats.mode & 0o770);
  } catch {
    // The file belongs to another user, who has chosen its mode.
  }
}

/** Resolves when an attempt to open the file has finished, successfully or not. */
export async function tryFile(path: string): Promise<void> {
  const descriptor = await openFile(path, APPEND, MODE).catch(() => undefined);
  if (descriptor !== undefined) await closeFile(descriptor);
}
