/**
 * Moves the state of a release up to 0.7.0 out of Corosync's directory. One of the two directories is complete at every moment, and
 * `locateState` tells which. The steps, each synced before the next:
 *
 * 1. The new directory gets COPYING, with the names to move.
 * 2. It gets a hard link to each file, or a copy.
 * 3. The old directory's LOCK becomes a symbolic link, so that no release uses the originals again.
 * 4. COPYING becomes COPIED. This is the commit: an earlier failure or crash leads to a new attempt, and a later one to step 5.
 * 5. The originals are removed, and then COPIED.
 */
import { constants, existsSync, type Stats } from 'node:fs';
import fs from 'node:fs/promises';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { isSharedWithCorosync, type StandardDirs } from '../../base/standard-dirs.js';
import { createDirectory } from '../../platform/create-directory.js';
import { replaceFile } from '../../platform/durable-file.js';
import { isOneDirectory, isWithin, readMounts } from '../../platform/mounts.js';
import { StateLock } from '../../daemon/state/lock.js';
import { COPIED, COPYING, LOCK, locateState, movedTo, namesIn, namesToMove } from './state-location.js';

/**
 * Resolves to the directory that the node must use. That is still Corosync's if the move has failed, as for a full disk.
 * @param named the paths that the configuration names, which stay
 */
export async function moveState(dirs: StandardDirs, named: readonly string[], log: Logger): Promise<string> {
  const { chorale, corosync } = dirs;
  const { directory, stays, refusal } = locateState(dirs);
  if (refusal !== undefined) throw new Error(refusal);
  if (stays !== undefined) return directory;
  if (directory === corosync) {
    try {
      if (await copyState(dirs, named, log)) log.log('notice', `Moved the node's data from ${corosync} to ${chorale}`);
    } catch (error) {
      if (locateState(dirs).directory !== corosync) throw error;
      const cause = `it cannot be moved to ${chorale}: ${messageOf(error)}. The next start tries again`;
      log.log('warning', `the node keeps its data in ${corosync}, which a purge of Corosync deletes, because ${cause}`);
      return corosync;
    }
  }
  await removeOriginals(dirs).catch((error: unknown) =>
    log.log('warning', `Cannot remove the moved files from ${corosync} before the next start: ${messageOf(error)}`),
  );
  return chorale;
}

/** Steps 1 to 4. Resolves to false if there is nothing to move. */
async function copyState(dirs: StandardDirs, named: readonly string[], log: Logger): Promise<boolean> {
  const { chorale, corosync } = dirs;
  await fs.access(corosync, constants.W_OK);
  if (!existsSync(chorale)) {
    createDirectory(dirname(chorale), 0o755);
    createDirectory(chorale, 0o700);
    await copyAttributes(await fs.stat(corosync), chorale);
  }
  // The locks are on the whole directories, which several daemons may share.
  return new StateLock(chorale).during(async () => {
    if (locateState(dirs).directory !== corosync) return false;
    await discardCopies(dirs);
    return new StateLock(corosync).during(async () => {
      const names = namesToMove(corosync).filter((name) => !named.some((path) => isWithin(path, join(corosync, name))));
      if (names.length === 0) return false;
      await checkMovable(dirs, names);
      log.log('info', `Moving the node's data from ${corosync} to ${chorale}`);
      try {
        await copyAndSeal(dirs, names);
        await fs.rename(join(chorale, COPYING), join(chorale, COPIED));
      } catch (error) {
        await discardCopies(dirs).catch(() => undefined);
        throw error;
      }
      await sync(chorale);
      return true;
    });
  });
}

async function checkMovable({ chorale, corosync }: StandardDirs, names: readonly string[]): Promise<void> {
  const taken = namesIn(chorale).find((name) => names.includes(name));
  if (taken !== undefined) throw new Error(`${join(chorale, taken)} exists already`);
  const real = await fs.realpath(corosync);
  const mount = readMounts().find(({ point }) => names.some((name) => isWithin(point, join(real, name))));
  if (mount !== undefined) throw new Error(`${mount.point} is a mount point`);
}

async function copyAndSeal({ chorale, corosync }: StandardDirs, names: readonly string[]): Promise<void> {
  await replaceFile(join(chorale, COPYING), Buffer.from(JSON.stringify(names)));
  for (const name of names) await copy(join(corosync, name), join(chorale, name));
  // These are overwritten in place, so a hard link would make the two copies one.
  for (const name of namesIn(corosync).filter(isSharedWithCorosync)) {
    const from = join(corosync, name);
    await replaceFile(join(chorale, name), await fs.readFile(from), { owner: await fs.stat(from) });
  }
  await sync(chorale);
  // No node has the id 0, and a lock's name is not moved.
  const link = join(corosync, `${LOCK}_0`);
  await fs.rm(link, { force: true });
  await fs.symlink(join(chorale, LOCK), link);
  await fs.rename(link, join(corosync, LOCK));
  await sync(corosync);
}

async function copy(from: string, to: string): Promise<void> {
  const stats = await fs.lstat(from);
  if (stats.isSymbolicLink()) {
    const target = await fs.readlink(from);
    return fs.symlink(isAbsolute(target) ? target : resolve(await fs.realpath(dirname(from)), target), to);
  }
  if (stats.isDirectory()) {
    await fs.mkdir(to, 0o700);
    for (const name of await fs.readdir(from)) await copy(join(from, name), join(to, name));
  } else {
    if (!stats.isFile()) throw new Error(`${from} is not a regular file`);
    await fs.link(from, to).catch(() => fs.copyFile(from, to, constants.COPYFILE_EXCL));
  }
  await copyAttributes(stats, to);
  await sync(to);
}

async function copyAttributes({ uid, gid, mode }: Stats, path: string): Promise<void> {
  const present = await fs.stat(path);
  if (process.getuid?.() === 0 && (present.uid !== uid || present.gid !== gid)) await fs.chown(path, uid, gid);
  if (present.mode !== mode) await fs.chmod(path, mode & 0o7777);
}

/** Undoes steps 1 to 3. */
async function discardCopies({ chorale, corosync }: StandardDirs): Promise<void> {
  if (movedTo(corosync) !== undefined) {
    await fs.rm(join(corosync, LOCK));
    await sync(corosync);
  }
  const list = join(chorale, COPYING);
  if (!existsSync(list)) return;
  await removeAll(chorale, await namesOf(list));
  await fs.rm(list);
  await sync(chorale);
}

/** Step 5. Without the symbolic link, the old directory is no longer the one that was copied. */
async function removeOriginals({ chorale, corosync }: StandardDirs): Promise<void> {
  const list = join(chorale, COPIED);
  if (!existsSync(list)) return;
  if (movedTo(corosync) !== undefined && !isOneDirectory(chorale, corosync)) {
    // The process that has committed may have ended before its sync.
    await sync(chorale);
    const locks = namesIn(corosync).filter((name) => /^lock_\d+$/.test(name));
    await removeAll(corosync, [...(await namesOf(list)), ...locks]);
  }
  await fs.rm(list, { force: true });
  await sync(chorale);
}

async function namesOf(list: string): Promise<string[]> {
  return JSON.parse(await fs.readFile(list, 'utf8')) as string[];
}

async function removeAll(directory: string, names: readonly string[]): Promise<void> {
  for (const name of names) await fs.rm(join(directory, name), { recursive: true, force: true });
  await sync(directory);
}

async function sync(path: string): Promise<void> {
  const file = await fs.open(path, 'r');
  await file.sync().finally(() => file.close());
}
