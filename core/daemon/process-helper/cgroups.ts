import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, readdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../base/errors.js';
import type { NativeAddon } from '../../platform/native.js';
import { readProcessFile } from './process-table.js';

// Errors are ignored here: cgroups are a second safeguard beside the subreapers, and a program starts and is killed without them too.

/** Where cgroup v2 is mounted: beside the hierarchies of v1, or alone. */
const MOUNT_POINTS = ['/sys/fs/cgroup/unified', '/sys/fs/cgroup'];
/** systemd sets one of these for Delegate=. */
const DELEGATION_ATTRIBUTES = ['user.delegate', 'trusted.delegate'];
const MAX_NAME_LENGTH = 200;

/** One cgroup for each program, below the daemon's own. No controller is enabled, so the daemon can stay where it is. */
export class Cgroups {
  private count = 0;

  private constructor(readonly root: string) {}

  /** Undefined unless the daemon's cgroup is delegated to it. `daemon` keeps daemons apart that share a cgroup. */
  static delegated(daemon: string, native: Pick<NativeAddon, 'hasAttribute'>): Cgroups | undefined {
    const mount = MOUNT_POINTS.find((path) => existsSync(join(path, 'cgroup.controllers')));
    const name = /^0::(.*)$/m.exec(readProcessFile(process.pid, 'cgroup'))?.[1];
    if (mount === undefined || name === undefined) return undefined;
    const own = join(mount, name);
    const owner = attempt(() => statSync(own).uid);
    const isOwned = owner !== 0 && owner === process.geteuid!();
    if (!isOwned && !DELEGATION_ATTRIBUTES.some((attribute) => native.hasAttribute(own, attribute))) return undefined;
    return new Cgroups(join(own, `programs-${createHash('sha256').update(daemon).digest('hex').slice(0, 8)}`));
  }

  /** Returns the path of a new cgroup; undefined if it cannot be created. */
  create(name: string): string | undefined {
    const path = join(this.root, `${++this.count}-${name.replace(/[^\w=,.-]/g, '_').slice(0, MAX_NAME_LENGTH)}`);
    return attempt(() => {
      mkdirSync(path, { recursive: true });
      return path;
    });
  }
}

/** Kills every process in a cgroup and below it, whoever owns it. Returns false before Linux 5.14. */
export function killCgroup(path: string): boolean {
  return attempt(() => writeFileSync(join(path, 'cgroup.kill'), '1', { flag: 'r+' }) ?? true) ?? false;
}

/** The processes in a cgroup and below it. */
export function membersOf(path: string): number[] {
  const own = attempt(() => readFileSync(join(path, 'cgroup.procs'), 'utf8').match(/\d+/g)) ?? [];
  return [...own.map(Number), ...childrenOf(path).flatMap(membersOf)];
}

/** Removes a cgroup and those below it, as far as they are empty. */
export function removeCgroup(path: string): void {
  childrenOf(path).forEach(removeCgroup);
  attempt(() => rmdirSync(path));
}

function childrenOf(path: string): string[] {
  const entries = attempt(() => readdirSync(path, { withFileTypes: true })) ?? [];
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(path, name));
}
