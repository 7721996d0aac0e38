/** The part of `node:fs/promises` that a running node needs, on the node's own threads: see `blockingCall`. */
import { constants } from 'node:fs';
import { dirname, join } from 'node:path';
import { blockingCall } from './blocking-calls.js';

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY, S_IFMT, S_IFREG } = constants;
export const NEW_FILE = O_WRONLY | O_CREAT | O_EXCL;
const IOV_MAX = 1024;
const READ_BYTES = 16 * 1024;
const SHRINK_BYTES = 512 * 1024;

export type FileStats = Readonly<
  Record<'dev' | 'ino' | 'nlink' | 'uid' | 'gid' | 'size', number> & { isFile: boolean }
>;

/** It stays open until `close`, or until its thread ends, however that happens. */
export class OpenFile {
  constructor(readonly fd: number) {}

  /** The result is shorter only at the end of the file. */
  async read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    for (let filled = 0; filled < length;) {
      const { result } = await blockingCall('read', this.fd, bytes.subarray(filled), offset + filled);
      if (result === 0) return bytes.slice(0, filled);
      filled += result;
    }
    return bytes;
  }

  /** Writes everything, or rejects. */
  async write(parts: readonly Uint8Array[], offset: number): Promise<void> {
    const rest = parts.filter(({ length }) => length > 0);
    for (let next = 0; next < rest.length;) {
      let { result } = await blockingCall('write', this.fd, rest.slice(next, next + IOV_MAX), offset);
      if (result === 0) throw new Error('nothing was written; the disk may be full (ENOSPC)');
      offset += result;
      while (next < rest.length && result >= rest[next]!.length) result -= rest[next++]!.length;
      if (result > 0) rest[next] = rest[next]!.subarray(result);
    }
  }

  async stat(): Promise<FileStats> {
    return statsOf(await blockingCall('fstat', this.fd));
  }

  async sync(): Promise<void> {
    await blockingCall('fsync', this.fd);
  }

  async datasync(): Promise<void> {
    await blockingCall('fdatasync', this.fd);
  }

  async truncate(length: number): Promise<void> {
    await blockingCall('ftruncate', this.fd, length);
  }

  async chown(uid: number, gid: number): Promise<void> {
    await blockingCall('fchown', this.fd, uid, gid);
  }

  async chmod(mode: number): Promise<void> {
    await blockingCall('fchmod', this.fd, mode);
  }

  /** Call it once, and when no other call is in progress. */
  async close(): Promise<void> {
    await blockingCall('close', this.fd);
  }
}

/** A new file is for its owner alone. */
export async function open(path: string, flags: number): Promise<OpenFile> {
  return new OpenFile((await blockingCall('open', path, flags, 0o600)).result);
}

export async function using<File extends { close(): Promise<void> }, T>(
  file: File,
  use: (file: File) => Promise<T>,
): Promise<T> {
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/** A pipe is an error, and blocks no thread. */
export async function readText(path: string): Promise<string> {
  return using(await open(path, O_RDONLY | O_NONBLOCK), async (file) => {
    const parts: Uint8Array[] = [];
    do parts.push(await file.read(parts.length * READ_BYTES, READ_BYTES));
    while (parts.at(-1)!.length === READ_BYTES);
    return Buffer.concat(parts).toString();
  });
}

export async function stat(path: string): Promise<FileStats> {
  return statsOf(await blockingCall('stat', path));
}

export async function readdir(path: string): Promise<string[]> {
  return (await blockingCall('scandir', path)).fields.filter((name) => name !== '.' && name !== '..').sort();
}

export async function rename(path: string, to: string): Promise<void> {
  await blockingCall('rename', path, to);
}

/** For its owner alone. It may exist. */
export async function makeDirectory(path: string, { recursive = false } = {}): Promise<void> {
  await blockingCall('mkdir', path, 0o700).catch(async (error: NodeJS.ErrnoException) => {
    if (error.code === 'EEXIST') return;
    if (error.code !== 'ENOENT' || !recursive) throw error;
    await makeDirectory(dirname(path), { recursive });
    await makeDirectory(path);
  });
}

/** It may be missing. */
export async function remove(path: string, { recursive = false } = {}): Promise<void> {
  await blockingCall('unlink', path).catch(async (error: NodeJS.ErrnoException) => {
    const isMissing = ({ code }: NodeJS.ErrnoException): boolean => code === 'ENOENT';
    // A read-only file system refuses before it looks for the file.
    if (isMissing(error) || (error.code === 'EROFS' && (await stat(path).then(() => false, isMissing)))) return;
    if (error.code !== 'EISDIR' || !recursive) throw error;
    for (const name of await readdir(path)) await remove(join(path, name), { recursive });
    await blockingCall('rmdir', path);
  });
}

/**
 * Like `remove`, for a large file beside a log. A file system frees all blocks of a file at once, which takes half a millisecond for
 * each megabyte if it discards them, and all syncs wait meanwhile. So the file shrinks in steps, unless somebody can still read it.
 *
 * @param makeDurable syncs the directory. That precedes the steps, or a power loss could leave a shortened file under its old name.
 */
export async function removeInSteps(path: string, makeDurable: () => Promise<void>): Promise<void> {
  const file = await open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK).catch(() => undefined);
  try {
    await remove(path);
    await makeDurable();
    // After an error, closing the file frees the rest.
    if (file !== undefined) await shrink(file).catch(() => undefined);
  } finally {
    await file?.close().catch(() => undefined);
  }
}

async function shrink(file: OpenFile): Promise<void> {
  const { nlink, size } = await file.stat();
  if (nlink > 0 || size <= SHRINK_BYTES || (await blockingCall('isOnlyDescriptor', file.fd)).result === 0) return;
  for (let length = size - SHRINK_BYTES; length > 0; length -= SHRINK_BYTES) await file.truncate(length);
}

function statsOf({ fields }: { fields: string[] }): FileStats {
  const [dev = 0, ino = 0, mode = 0, nlink = 0, uid = 0, gid = 0, size = 0] = fields.map(Number);
  return { dev, ino, nlink, uid, gid, size, isFile: (mode & S_IFMT) === S_IFREG };
}
