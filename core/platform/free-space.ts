import { blockingCall } from './blocking-calls.js';
import { readText } from './file-system.js';

type FileSystemStats = Readonly<Record<'type' | 'frsize' | 'blocks' | 'bfree' | 'bavail', number>>;

/** ext2, ext3 and ext4. Elsewhere, as on btrfs and NFS, root cannot count on the blocks between `bavail` and `bfree`. */
const EXT_MAGIC = 0xef53;
/** ext4 withholds 2 % of the device even from root, up to 4096 blocks. `blocks` lacks the metadata, so its share is larger. */
const EXT_OWN_SHARE = 0.03;
const EXT_OWN_BLOCKS = 4096;

/** The bytes that this process can still write in a directory; undefined if the file system reports no size. */
export async function freeSpace(directory: string): Promise<{ bytes: number | undefined; hasInodes: boolean }> {
  // The statfs of Node.js lacks frsize, the unit of the block counts.
  const { fields } = await blockingCall('statfs', directory);
  const [type = 0, frsize = 0, blocks = 0, bfree = 0, bavail = 0, files = 0, ffree = 0] = fields.map(Number);
  const bytes = usableBytes({ type, frsize, blocks, bfree, bavail }, await isRootOfHost());
  return { bytes, hasInodes: files === 0 || ffree > 0 };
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
  return readText('/proc/self/uid_map').then(
    (map) => /^\s*0\s+0\s/m.test(map),
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  );
}
