/** The blocking calls without the addon, on libuv's pool. They use descriptors: Yarn's Plug'n'Play has no `FileHandle.sync`. */
import { lookup } from 'node:dns/promises';
import fs from 'node:fs';
import { promisify } from 'node:util';
import type { BlockingCalls } from './native-calls.js';

export interface CallResult {
  readonly result: number;
  readonly fields: string[];
}

const resultOf = (value: unknown): CallResult => ({ result: typeof value === 'number' ? value : 0, fields: [] });
const fieldsOf = (values: readonly unknown[]): CallResult => ({ result: 0, fields: values.map(String) });
const statsOf = ({ dev, ino, mode, nlink, uid, gid, size }: fs.BigIntStats): CallResult =>
  fieldsOf([dev, ino, mode, nlink, uid, gid, size]);

export const portableCalls: { [Name in keyof BlockingCalls]: (...args: BlockingCalls[Name]) => Promise<CallResult> } = {
  open: (path, flags, mode) => promisify(fs.open)(path, flags, mode).then(resultOf),
  close: (fd) => promisify(fs.close)(fd).then(resultOf),
  read: async (fd, into, offset) => resultOf((await promisify(fs.read)(fd, into, 0, into.length, offset)).bytesRead),
  write: (fd, parts, offset) =>
    new Promise((resolve, reject) =>
      fs.writev(fd, [...parts], offset, (error, bytes) => (error ? reject(error) : resolve(resultOf(bytes)))),
    ),
  fsync: (fd) => promisify(fs.fsync)(fd).then(resultOf),
  fdatasync: (fd) => promisify(fs.fdatasync)(fd).then(resultOf),
  ftruncate: (fd, length) => promisify(fs.ftruncate)(fd, length).then(resultOf),
  isOnlyDescriptor: () => Promise.resolve(resultOf(0)),
  fchown: (fd, uid, gid) => promisify(fs.fchown)(fd, uid, gid).then(resultOf),
  fchmod: (fd, mode) => promisify(fs.fchmod)(fd, mode).then(resultOf),
  mkdir: (path, mode) => fs.promises.mkdir(path, mode).then(resultOf),
  rmdir: (path) => fs.promises.rmdir(path).then(resultOf),
  unlink: (path) => fs.promises.unlink(path).then(resultOf),
  rename: (path, to) => fs.promises.rename(path, to).then(resultOf),
  stat: (path) => fs.promises.stat(path, { bigint: true }).then(statsOf),
  fstat: async (fd) => statsOf((await promisify(fs.fstat)(fd, { bigint: true })) as fs.BigIntStats),
  statfs: async (path) => {
    const { type, bsize, blocks, bfree, bavail, files, ffree } = await fs.promises.statfs(path);
    return fieldsOf([type, bsize, blocks, bfree, bavail, files, ffree]);
  },
  scandir: (path) => fs.promises.readdir(path).then(fieldsOf),
  getaddrinfo: async (name) => fieldsOf((await lookup(name, { all: true })).map(({ address }) => address)),
};
