/** Releases up to 0.7.0 kept all state in Corosync's directory. This file tells where a node's state is, and changes nothing. */
import { existsSync, lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt, messageOf } from '../../base/errors.js';
import { isSharedWithCorosync, type StandardDirs } from '../../base/standard-dirs.js';
import { isOneDirectory, mountOf, readMounts, type Mount } from '../../platform/mounts.js';

/** In Chorale's directory, with the names that are being moved: they are incomplete copies, and Corosync's directory counts. */
export const COPYING = 'move_copying';
/** The same file after the commit: Chorale's directory counts, and the originals are left over. */
export const COPIED = 'move_copied';
/** After a move, this is a symbolic link to the new directory's file. 0.7.0 cannot lock it, and so does not start without the data. */
export const LOCK = 'lock';

/** Only a node of Chorale leaves these. */
const STATE = /^(?!.*(\.replaced-|\.bak$))((owner|lease)_\d+|.*\.durable|(clustermap|satellites)\..*)$/;
const NOT_MOVED = /^(lock(_\d+)?|fdata([-.].*)?|core(\.\d+)?)$/;
/** Any other subdirectory may be the state directory of another node. */
const MOVED_DIRECTORY = /\.node\d+\./;

export interface StateLocation {
  /** The directory that has the node's state now. */
  readonly directory: string;
  /** A warning that says why the state cannot move to Chorale's directory. */
  readonly stays?: string;
  /** The reason why the node must not start, with the remedy. */
  readonly refusal?: string;
}

/** The mounts of the host. */
export interface Storage {
  readonly mounts: readonly Mount[];
  readonly isContainer: boolean;
}

export function locateState(dirs: StandardDirs, storage: () => Storage = thisStorage): StateLocation {
  const { chorale, corosync } = dirs;
  const own = attempt(() => namesIn(chorale));
  // The start reports a directory that it cannot use.
  if (own === undefined || isOneDirectory(chorale, corosync)) return { directory: chorale };
  if (own.includes(COPIED) && movedTo(corosync) !== undefined) return { directory: chorale };
  const ownState = own.includes(COPYING) ? undefined : own.find((name) => STATE.test(name));
  const refuse = (refusal: string): StateLocation => ({ directory: chorale, refusal });
  let old: string[];
  try {
    old = namesToMove(corosync);
  } catch (error) {
    if (ownState !== undefined) return { directory: chorale };
    return refuse(
      `${corosync} may have this node's data, but cannot be read (${messageOf(error)}): make it readable, or, if it has none, ` +
        `create ${chorale} and set system.state_dir to it`,
    );
  }
  if (ownState !== undefined) {
    const oldState = old.find((name) => STATE.test(name));
    if (oldState === undefined) return { directory: chorale };
    return refuse(
      `both ${corosync} (${oldState}) and ${chorale} (${ownState}) have a node's data, and only one can be used. Keep the one with ` +
        'which the node last served its cluster, and move the files of the other elsewhere',
    );
  }
  if (own.includes(COPYING) && old.length === 0) {
    return refuse(
      `the move of this node's data from ${corosync} was interrupted, and the data is no longer there: mount it again. ` +
        `To start without it, move the incomplete copy in ${chorale} elsewhere`,
    );
  }
  if (existsSync(corosync) && outlasts(corosync, chorale, storage())) {
    const stays =
      `the node keeps its data in ${corosync}, because ${chorale} would not outlast a reboot or a new container: ` +
      `mount that volume at ${chorale} instead`;
    const refusal = refusalOf(corosync);
    return { directory: corosync, stays, ...(refusal !== undefined && { refusal }) };
  }
  return { directory: old.length > 0 ? corosync : chorale };
}

/** The reason why a node must not use this directory as it is, with the remedy. */
export function refusalOf(directory: string): string | undefined {
  const moved = movedTo(directory);
  if (moved !== undefined)
    return `the data in ${directory} has been moved to ${moved}: use that directory. If you have moved it back, remove ${join(directory, LOCK)}`;
  if (!existsSync(join(directory, COPYING))) return undefined;
  return `${directory} has an incomplete copy of the node's data: start the node once without system.state_dir, which completes the move`;
}

/** The directory to which the state has been moved from this one, if any. */
export function movedTo(directory: string): string | undefined {
  const target = attempt(() => readlinkSync(join(directory, LOCK)));
  return target === undefined ? undefined : dirname(target);
}

/** Plugins choose the names of their files, so each file is Chorale's unless it is known to be Corosync's. */
export function namesToMove(directory: string): string[] {
  return namesIn(directory).filter((name) => {
    if (NOT_MOVED.test(name) || isSharedWithCorosync(name)) return false;
    if (MOVED_DIRECTORY.test(name) || STATE.test(name)) return true;
    return statSync(join(directory, name), { throwIfNoEntry: false })?.isFile() !== false;
  });
}

/** A missing directory is empty, but a symbolic link to one may lead to a disk that is not mounted. */
export function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || isDangling(directory)) throw error;
    return [];
  }
}

function isDangling(path: string): boolean {
  if (existsSync(path)) return false;
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined || isDangling(dirname(path));
}

const Lifetime = { BOOT_OR_CONTAINER: 0, UNNAMED_VOLUME: 1, DISK: 2 } as const;

function outlasts(one: string, other: string, { mounts, isContainer }: Storage): boolean {
  const lifetimeOf = (path: string): number => {
    const { point = '', root = '', type = '' } = mountOf(path, mounts) ?? {};
    if (/^(tmpfs|ramfs|rootfs)$/.test(type) || (point === '/' && (isContainer || type.includes('overlay'))))
      return Lifetime.BOOT_OR_CONTAINER;
    // An image's VOLUME gets such a directory if the operator mounts nothing there. The volumes may have a file system of their own.
    return /(^|\/volumes)\/[0-9a-f]{64}\b|\/kubernetes\.io~empty-dir\//.test(root)
      ? Lifetime.UNNAMED_VOLUME
      : Lifetime.DISK;
  };
  return lifetimeOf(one) > lifetimeOf(other);
}

function thisStorage(): Storage {
  const isContainer =
    ['/.dockerenv', '/run/.containerenv'].some(existsSync) || 'KUBERNETES_SERVICE_HOST' in process.env;
  return { mounts: readMounts(), isContainer };
}
