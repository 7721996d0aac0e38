import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { syncParentOf } from '../../platform/create-directory.js';
import { syncDirectory } from '../../platform/durable-file.js';
import { StateLock, lockNameOf } from './lock.js';
import { nodeIdOf, ownerNameOf, replacedSuffix, withNodeId, writeOwner } from './owner.js';
import { ownershipOf, type Claimant, type Ownership } from './ownership.js';
import { releaseFromVoters } from './stored-log.js';

/** A node runs on such a disk. It takes the lock before its first write. */
const UNWRITABLE: ReadonlySet<string | undefined> = new Set(['EROFS', 'ENOSPC', 'EDQUOT', 'EIO']);

/**
 * Locks a node's state directory, takes over the state that the node had under another id, and records the owner. Rejects with
 * StateDirectoryInUse, ForeignState, or the error of the file system.
 */
export async function claimStateDirectory(claimant: Claimant, log: Logger): Promise<StateLock> {
  const { directory, owner, kind } = claimant;
  const lock = new StateLock(directory, kind === 'embedded' ? undefined : owner.nodeId);
  try {
    await lock.hold().catch((error: NodeJS.ErrnoException) => {
      if (!UNWRITABLE.has(error.code)) throw error;
    });
    if (lock.unsupported !== undefined) {
      const risk = 'A second process with this directory would destroy the state: use a file system with locks';
      log.log('warning', `node ${owner.nodeId} cannot lock ${directory} (${lock.unsupported}). ${risk}`);
    }
    const { adopts, obsolete = [], needsRecord, warnings } = await ownershipOf(claimant);
    if (adopts !== undefined) {
      await lock.hold();
      if (kind === 'embedded') await adopt(claimant, adopts);
      else await new StateLock(directory, adopts.nodeId).during(() => adopt(claimant, adopts));
    } else if (needsRecord) {
      await record(claimant, lock, obsolete).catch((error: unknown) =>
        log.log(
          'warning',
          `node ${owner.nodeId} cannot record itself in ${directory} before its next start: ${messageOf(error)}`,
        ),
      );
    }
    for (const warning of warnings) log.log('warning', warning);
    return lock;
  } catch (error) {
    await lock.release();
    throw error;
  }
}

async function record({ directory, owner }: Claimant, lock: StateLock, obsolete: readonly string[]): Promise<void> {
  await lock.hold();
  for (const name of obsolete) await rename(join(directory, name), join(directory, name + replacedSuffix()));
  // Whoever has created the directory may not have synced it.
  syncParentOf(directory);
  await writeOwner(directory, owner);
}

/** After a crash at any step, the next start finds `formerId` and repeats the rest. */
async function adopt(
  { directory, owner }: Claimant,
  { nodeId, logs }: NonNullable<Ownership['adopts']>,
): Promise<void> {
  await writeOwner(directory, { ...owner, formerId: nodeId });
  for (const log of logs) await releaseFromVoters(log.directory);
  const names = await readdir(directory);
  const suffix = replacedSuffix();
  for (const name of names.filter((one) => nodeIdOf(one) === nodeId)) {
    const newName = withNodeId(name, owner.nodeId);
    const [from, to] = [join(directory, name), join(directory, newName)];
    // An unused log would wait for its old voter, and a node must keep the ring ids that it has used.
    const isObsolete = name.endsWith('.durable')
      ? !logs.some((log) => log.directory === from)
      : name === ownerNameOf(nodeId) || (!name.startsWith('clustermap.') && names.includes(newName));
    if (isObsolete) {
      // A log that is half removed would look damaged.
      await rename(from, from + suffix);
      await rm(from + suffix, { recursive: true });
    } else {
      if (names.includes(newName)) await rename(to, to + suffix);
      await rename(from, to);
    }
  }
  await rm(join(directory, lockNameOf(nodeId)), { force: true });
  await syncDirectory(directory);
  await writeOwner(directory, owner);
}
