import { constants } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { lengthOf } from '../base/bytes.js';
import { messageOf } from '../base/errors.js';
import type { DiskFile, DiskRequest, DiskResult, ServiceDisk } from '../base/service-disk.js';
import { blockingCall } from './blocking-calls.js';
import { syncDirectory } from './durable-file.js';
import { checkMounted, deviceOf } from './file-disk.js';
import { makeDirectory, open, readdir, removeInSteps, rename, stat, using, type OpenFile } from './file-system.js';
import { freeSpace } from './free-space.js';
import { startWriteThread, writeParts } from './write-thread.js';

const { O_CREAT, O_DSYNC, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
/** Neither a symbolic link nor a pipe in the directory may redirect or block a request. */
const REGULAR = O_NOFOLLOW | O_NONBLOCK;
const FILE_NAME = /^[a-z0-9][a-z0-9.-]*$/;
/** The files that stay open for writing: a log segment, a snapshot and a new segment. */
const OPEN_FILES = 3;
/** A file is opened again after this time, because writes to a file that somebody has deleted succeed. */
const REOPEN_MS = 1000;
const OK: DiskResult = {};

type Write = Extract<DiskRequest, { op: 'write' }>;
type Done = (result: DiskResult) => void;

interface WrittenFile {
  readonly handle: OpenFile;
  readonly needsSync: boolean;
  openUntil: number;
  isBusy: boolean;
}

/**
 * A ServiceDisk on a real directory, which is created with its first file and is readable only by its owner. Other threads do the
 * I/O. Files are opened with O_DSYNC, so that a durable write is one round trip to them.
 */
export class DirectoryDisk implements ServiceDisk {
  private readonly directory: string;
  private readonly device: number | undefined;
  private readonly files = new Map<string, WrittenFile>();
  private running = 0;
  private readonly whenIdle: (() => void)[] = [];

  /** @param holdLock rejects unless this process has the lock of the state directory */
  constructor(
    directory: string,
    private readonly holdLock?: () => Promise<void>,
  ) {
    this.directory = resolve(directory);
    this.device = deviceOf(dirname(this.directory));
  }

  submit(request: DiskRequest, done: Done): void {
    if (request.op === 'list' && this.running > 0) return void this.whenIdle.push(() => this.submit(request, done));
    this.running++;
    const finish: Done = (result) => {
      if (--this.running === 0 && this.whenIdle.length > 0) for (const next of this.whenIdle.splice(0)) next();
      done(result);
    };
    const isOpen = request.op === 'write' && performance.now() < (this.files.get(request.name)?.openUntil ?? 0);
    if (isOpen) return this.write(request, finish);
    // Outside the promise chain, an exception of `done` is not mistaken for an error of the disk.
    const later: Done = (result) => process.nextTick(finish, result);
    this.perform(request).then(later, (error: NodeJS.ErrnoException) =>
      later({ error: messageOf(error), isMissing: error.code === 'ENOENT' }),
    );
  }

  /** Closes the open files once no request is in progress. The disk remains usable. */
  release(): void {
    if (this.running > 0) this.whenIdle.push(() => this.release());
    else for (const name of this.files.keys()) this.close(name);
  }

  private async perform(request: DiskRequest): Promise<DiskResult> {
    if (request.op === 'list') return { files: await this.list(), ...(await spaceOf(this.directory)) };
    const path = this.path(request.name);
    if (request.op === 'read') {
      return {
        bytes: await using(await open(path, O_RDONLY | REGULAR), (file) => file.read(request.offset, request.length)),
      };
    }
    await checkMounted(dirname(this.directory), this.device);
    await this.holdLock?.();
    if (request.op === 'write') {
      await this.open(request.name, request.offset === 0);
      return new Promise((resolve) => this.write(request, resolve));
    }
    this.close(request.name);
    if (request.op === 'remove') {
      await removeInSteps(path, () => syncDirectory(this.directory));
      return OK;
    }
    if (request.op === 'rename') {
      this.close(request.to);
      await rename(path, this.path(request.to));
    } else {
      await using(await open(path, O_WRONLY | REGULAR), async (file) => {
        await file.truncate(request.length);
        await file.sync();
      });
    }
    await syncDirectory(this.directory);
    return OK;
  }

  private async list(): Promise<DiskFile[]> {
    const parent = dirname(this.directory);
    await checkMounted(parent, this.device);
    const names = await readdir(this.directory).catch(async (error: NodeJS.ErrnoException) => {
      // A symbolic link to a file system that is not mounted gives the same error.
      if (error.code === 'ENOENT' && !(await readdir(parent)).includes(basename(this.directory))) return [];
      throw error;
    });
    const ours = names.filter((name) => FILE_NAME.test(name));
    return Promise.all(ours.map(async (name) => ({ name, size: (await stat(this.path(name))).size })));
  }

  private async open(name: string, mayCreate: boolean): Promise<void> {
    this.close(name);
    if (mayCreate) {
      // If the directory was deleted, it is about to exist again without the other files.
      for (const file of this.files.values()) file.openUntil = 0;
      await makeDirectory(this.directory);
      await syncDirectory(dirname(this.directory));
    }
    const openWith = (flags: number): Promise<OpenFile> =>
      open(this.path(name), O_WRONLY | REGULAR | (mayCreate ? O_CREAT : 0) | flags);
    let needsSync = false;
    const handle = await openWith(O_DSYNC).catch((error: NodeJS.ErrnoException) => {
      // Some containers and file systems refuse the flag.
      needsSync = error.code === 'EINVAL';
      if (!needsSync) throw error;
      return openWith(0);
    });
    try {
      if (mayCreate) await syncDirectory(this.directory);
    } catch (error) {
      handle.close().catch(() => undefined);
      throw error;
    }
    for (const [other, { isBusy }] of this.files) if (this.files.size >= OPEN_FILES && !isBusy) this.close(other);
    startWriteThread();
    const file = { handle, needsSync, openUntil: performance.now() + REOPEN_MS, isBusy: true };
    this.files.set(name, file);
    this.closeLater(name, file);
  }

  /** An idle node keeps no file open, which would prevent unmounting the file system or making it read-only. */
  private closeLater(name: string, file: WrittenFile): void {
    setTimeout(() => {
      if (this.files.get(name) !== file) return;
      if (file.isBusy) this.closeLater(name, file);
      else this.close(name);
    }, REOPEN_MS).unref();
  }

  private write({ name, offset, parts }: Write, done: Done): void {
    const file = this.files.get(name)!;
    file.isBusy = true;
    const length = lengthOf(parts);
    const finish = (cause: string | undefined): void => {
      file.isBusy = false;
      if (cause === undefined) return done(OK);
      // The next attempt opens the file again, in case its file system was remounted.
      this.close(name);
      done({ error: `${cause} (${this.path(name)})` });
    };
    writeParts(file.handle, parts, length, offset, (error, written) => {
      if (error !== undefined) finish(error);
      else if (written < length)
        finish(`only ${written} of ${length} bytes were written; the disk may be full (ENOSPC)`);
      else if (!file.needsSync) finish(undefined);
      else
        void file.handle
          .datasync()
          .catch(messageOf)
          .then((cause) => process.nextTick(finish, cause));
    });
  }

  private close(name: string): void {
    const file = this.files.get(name);
    this.files.delete(name);
    file?.handle.close().catch(() => undefined);
  }

  private path(name: string): string {
    if (!FILE_NAME.test(name))
      throw new Error(`${JSON.stringify(name)} is not a valid file name: use a-z, 0-9, - and .`);
    return join(this.directory, name);
  }
}

/** The directory may not exist yet, and some file systems report no size. */
async function spaceOf(directory: string): Promise<{ freeBytes?: number }> {
  const found = await freeSpace(directory)
    .catch(() => freeSpace(dirname(directory)))
    .catch(() => undefined);
  return found?.bytes === undefined ? {} : { freeBytes: found.bytes };
}

/** Equal for two paths of one directory, also across mount namespaces. */
export async function identityOf(directory: string): Promise<string> {
  const [dev, ino] = (await blockingCall('stat', directory)).fields;
  return `${dev}:${ino}`;
}
