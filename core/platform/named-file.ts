/** The files that an operator names in a command: regular ones, symbolic links, pipes, devices, and `-`. */
import { randomUUID } from 'node:crypto';
import {
  createReadStream,
  fchmodSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  statSync,
  write,
  type Stats,
} from 'node:fs';
import { open, unlink, type FileHandle } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { promisify } from 'node:util';
import { attempt } from '../base/errors.js';
import { using } from './file-system.js';

const MAX_LINKS = 40;
/** Sticky, and writable by all. */
const SHARED_DIRECTORY = 0o1002;

/** It cannot be replaced by a rename. */
export type Stream =
  | { readonly kind: 'descriptor'; readonly fd: number }
  | { readonly kind: 'special'; readonly path: string };
/** The `path` of a file is no link, and need not exist. */
export type NamedFile = Stream | { readonly kind: 'file'; readonly path: string };

/** @param standard the descriptor that `-` stands for */
export function namedFile(name: string, standard: 0 | 1): NamedFile {
  if (name === '-') return { kind: 'descriptor', fd: standard };
  for (let path = name, links = 0; links <= MAX_LINKS; links++) {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined || stats.isFile() || stats.isDirectory()) return { kind: 'file', path };
    const directory = realpathSync.native(dirname(path));
    // /dev/stdout and /dev/fd lead here. The shell has opened that file, perhaps for appending.
    if (directory === `${realpathSync.native('/proc/self')}/fd`)
      return { kind: 'descriptor', fd: Number(basename(path)) };
    // The kernel's rule against links and pipes that another user has planted, as in /tmp.
    const { mode, uid } = statSync(directory);
    if ((mode & SHARED_DIRECTORY) === SHARED_DIRECTORY && stats.uid !== uid && stats.uid !== process.geteuid!())
      throw new Error(`${path} is another user's link or pipe in a shared directory: name another file`);
    if (!stats.isSymbolicLink()) return { kind: 'special', path };
    const target = readlinkSync(path);
    path = isAbsolute(target) ? target : `${directory}/${target}`;
  }
  throw new Error(`${name} is a loop of symbolic links: name another file`);
}

/** Undefined only if there is no such file. Unlike `existsSync`, it throws for any other error, so that no unseen file is replaced. */
export function statIfPresent(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false });
}

/** The path to replace, for content that must stay in a file. */
export function regularPath(name: string): string {
  const file = namedFile(name, 1);
  if (file.kind !== 'file') throw new Error(`${name} is not a regular file: name the file to write`);
  return file.path;
}

/** The command's messages must then go to standard error. */
export function isStandardOutput(file: NamedFile): boolean {
  if (file.kind !== 'descriptor') return false;
  const [own, standard] = [file.fd, 1].map((fd) => attempt(() => fstatSync(fd)));
  return own?.dev === standard?.dev && own?.ino === standard?.ino;
}

export const isTerminal = (file: NamedFile): boolean => file.kind === 'descriptor' && isatty(file.fd);

/** Writes secret content, and rejects unless all was written. It bypasses `process.stdout`, for which a closed pipe is no error. */
export async function writeStream(
  stream: Stream,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  if (stream.kind === 'special') {
    if (statSync(stream.path).isBlockDevice())
      throw new Error(`${stream.path} is not a regular file or a pipe: name the file to write`);
    return using(await open(stream.path, 'w'), ({ fd }) => writeStream({ kind: 'descriptor', fd }, chunks));
  }
  const { fd } = stream;
  const isFile = fstatSync(fd).isFile();
  // A file that the shell has created is usually readable by all users.
  if (isFile) attempt(() => fchmodSync(fd, 0o600));
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      try {
        at += (await promisify(write)(fd, chunk, at)).bytesWritten;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
        await sleep(1);
      }
    }
  }
  if (isFile) fsyncSync(fd);
}

export function readStream(file: NamedFile): AsyncIterable<Uint8Array> {
  if (file.kind !== 'descriptor') return createReadStream(file.path);
  return file.fd === 0 ? process.stdin : createReadStream('', { fd: file.fd });
}

/** A file without a name, which even a killed command does not leave behind. /tmp is often in memory. */
export async function scratchFile(): Promise<FileHandle> {
  const path = join(process.env['TMPDIR'] || '/var/tmp', `chorale-${randomUUID()}`);
  const file = await open(path, 'wx+', 0o600);
  await unlink(path);
  return file;
}
