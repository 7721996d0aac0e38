import { constants } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../base/errors.js';
import { checkMounted } from '../../platform/file-disk.js';
import { open, stat, type OpenFile } from '../../platform/file-system.js';
import { loadNative, optionalNative } from '../../platform/native.js';
import { StateDirectoryInUse } from './errors.js';
import { SocketLock } from './socket-lock.js';

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR } = constants;
/** A probe holds a lock for a moment, and so does a process that is exiting. */
const ATTEMPTS = 5;
const RETRY_MS = 50;

/** A lock file in which flock(2) holds, also between containers and between the threads of one process. */
class LockFile {
  /** The reason why the file system cannot lock. */
  unsupported: string | undefined;
  private device: number | undefined;
  private held: { readonly handle: OpenFile; readonly dev: number; readonly ino: number } | undefined;

  constructor(
    private readonly path: string,
    private readonly isShared: boolean,
  ) {}

  /** The path still leads to the locked file. */
  async isHeld(): Promise<boolean> {
    const { held } = this;
    if (held === undefined) return false;
    const found = await stat(this.path).catch(unlessMissing);
    return found?.ino === held.ino && found.dev === held.dev;
  }

  /** Resolves to false if somebody else has the lock. A descriptor for writing would prevent a read-only remount. */
  async take(flags = O_RDONLY | O_CREAT): Promise<boolean> {
    const native = loadNative();
    // The file may be missing because its file system was unmounted since the writer looked.
    await checkMounted(dirname(this.path), this.device);
    const { uid, gid, dev } = await stat(dirname(this.path));
    this.device ??= dev;
    await this.release();
    const handle = await open(this.path, flags | O_NOFOLLOW | O_NONBLOCK).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EACCES')
        error.message += ' (run as the owner of this file and its directory, or use "chown -R")';
      throw error;
    });
    const file = await handle.stat().catch(async (error: unknown) => {
      await handle.close();
      throw error;
    });
    this.held = { handle, dev: file.dev, ino: file.ino };
    // Root must not lock out a node that runs as the owner of the directory.
    const mayBeNew = (flags & O_CREAT) !== 0 && file.size === 0 && file.nlink === 1;
    if (mayBeNew && file.uid === 0 && uid !== 0) await handle.chown(uid, gid).catch(() => undefined);
    try {
      if (!native.flock(handle.fd, this.isShared)) await this.release();
    } catch (error) {
      const { code, syscall } = error as NodeJS.ErrnoException;
      if (syscall === undefined) throw error;
      // NFS gives an exclusive lock only to a writer.
      if (code === 'EBADF' && (flags & O_RDWR) === 0) return this.take(flags | O_RDWR);
      this.unsupported = messageOf(error);
    }
    return this.held !== undefined;
  }

  async release(): Promise<void> {
    const { held } = this;
    this.held = undefined;
    await held?.handle.close();
  }
}

/** The right to write to a state directory, until `release` or the end of the thread. */
export class StateLock {
  private readonly files: readonly (LockFile | SocketLock)[];
  private taking: Promise<void> | undefined;
  private isLost = false;

  /** @param nodeId locks only the files of this node, so that the daemons of one host can share the directory */
  constructor(
    private readonly directory: string,
    nodeId?: number,
  ) {
    const whole = new LockFile(join(directory, 'lock'), nodeId !== undefined);
    if (nodeId !== undefined) this.files = [whole, new LockFile(join(directory, lockNameOf(nodeId)), false)];
    else this.files = [optionalNative() === undefined ? new SocketLock(directory) : whole];
  }

  /** The reason why the file system cannot lock. The directory is then used without a lock. */
  get unsupported(): string | undefined {
    return this.files[0]!.unsupported;
  }

  /**
   * Takes the lock, or confirms it before a write: the directory may have been emptied, or mounted again. Rejects with the error of the
   * file system, or with StateDirectoryInUse. That is final, because the other user changes the files.
   */
  readonly hold = (): Promise<void> => (this.taking ??= this.take().finally(() => (this.taking = undefined)));

  /** Holds the lock for the duration of `work`. */
  async during<T>(work: () => Promise<T> | T): Promise<T> {
    try {
      await this.hold();
      return await work();
    } finally {
      await this.release();
    }
  }

  async release(): Promise<void> {
    for (const file of this.files) await file.release();
  }

  private async take(): Promise<void> {
    for (const file of this.files) {
      for (let tries = 1; !this.isLost && !(await file.isHeld()) && !(await file.take()); tries++) {
        if (tries < ATTEMPTS) await sleep(RETRY_MS);
        else this.isLost = true;
      }
    }
    if (!this.isLost) return;
    await this.release();
    throw new StateDirectoryInUse(this.directory);
  }
}

export function lockNameOf(nodeId: number): string {
  return `lock_${nodeId}`;
}

/** Whether a daemon or a command is using the files of this node. It creates nothing. */
export async function isLocked(directory: string, nodeId: number): Promise<boolean> {
  const file = new LockFile(join(directory, lockNameOf(nodeId)), true);
  const isFree = await file.take(O_RDONLY).catch(unlessMissing);
  await file.release();
  return isFree === false;
}

export function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}
