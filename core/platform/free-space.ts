import { readFile } from 'node:fs/promises';
import { getSystemErrorName } from 'node:util';
import { loadNative } from './native.js';

type FileSystemStats = Readonly<Record<'type' | 'frsize' | 'blocks' | 'bfree' | 'bavail', number>>;

/** ext2, ext3 and ext4. Elsewhere, as on btrfs and NFS, root cannot count on the blocks between `bavail` and `bfree`. */
const EXT_MAGIC = 0xef53;
/** ext4 withholds 2 % of the device even from root, up to 4096 blocks. `blocks` lacks the metadata, so its share is larger. */
const EXT_OWN_SHARE = 0.03;
const EXT_OWN_BLOCKS = 4096;

/** The bytes that this process can still write in a directory; undefined if the file system reports no size. */
export async function freeSpace(directory: string): Promise<{ bytes: number | undefined; hasInodes: boolean }> {
  const stats = await loadNative().statFileSystem(directory);
  if (stats.errno !== 0) throw new Error(`${getSystemErrorName(stats.errno)}: statfs '${directory}'`);
  return { bytes: usableBytes(stats, await isRootOfHost()), hasInodes: stats.files === 0 || stats.ffree > 0 };
}

export function usableBytes(
  { type, frsize, blocks, bfree, bavail }: FileSystemStats,
  isRoot: boolean,
): number | undefined {
  if (blocks === 0) return undefined;
  const withheld = Math.min(EXT_OWN_BLOCKS, Math.ceil(EXT_OWN_SHARE * blocks));
  return frsize * (isRoot && type === EXT_MAGIC ? Math.max(bavail, bfree - withheld) : bavail);
}

/** The root of a user namespace is an ordinary user to the file system. A kernel without such namespaces has no map. */
async function isRootOfHost(): Promise<boolean> {
  if (process.geteuid!() !== 0) return false;
  return readFile('/proc/self/uid_map', 'latin1').then(
    (map) => /^\s*0\s+0\s/m.test(map),
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  );
}
