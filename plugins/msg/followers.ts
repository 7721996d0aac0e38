import { keyBytes } from 'chorale/sdk/library';
import type { OwnerId } from 'chorale/sdk/engine';
import type { Group } from './group.js';
import type { GroupChanged } from './messages.proto.js';
import { GroupChange } from './operations.js';

interface Followed {
  readonly owners: Set<OwnerId>;
  /** The members last reported to the trackers. */
  shown: readonly string[];
}

/** The local clients that track queue groups. */
export class Followers {
  private readonly groups = new Map<string, Followed>();

  constructor(private readonly tell: (owner: OwnerId, change: GroupChanged) => void) {}

  follow(owner: OwnerId, { name, members }: Group): void {
    const followed = this.groups.get(name) ?? { owners: new Set(), shown: [...members] };
    followed.owners.add(owner);
    this.groups.set(name, followed);
  }

  unfollow(owner: OwnerId, name: string): void {
    const followed = this.groups.get(name);
    followed?.owners.delete(owner);
    if (followed?.owners.size === 0) this.groups.delete(name);
  }

  gone(owner: OwnerId): void {
    for (const name of [...this.groups.keys()]) this.unfollow(owner, name);
  }

  /** Notifies the trackers of a group's changes. `group` is undefined if it was deleted, which ends tracking. */
  changed(name: string, group: Group | undefined): void {
    const followed = this.groups.get(name);
    if (followed === undefined) return;
    const members = group?.members ?? new Set<string>();
    const shown = new Set(followed.shown);
    const left = followed.shown.filter((one) => !members.has(one));
    const isSame = left.length === 0 && members.size === shown.size;
    if (group !== undefined && isSame) return;
    const { NO_CHANGE, ADDED, REMOVED } = GroupChange;
    const changes = [
      ...[...members].map((one) => ({ queue: keyBytes(one), change: shown.has(one) ? NO_CHANGE : ADDED })),
      ...left.map((one) => ({ queue: keyBytes(one), change: REMOVED })),
    ];
    followed.shown = [...members];
    const change = { name: keyBytes(name), policy: group?.policy ?? 0, changes, deleted: group === undefined };
    for (const owner of followed.owners) this.tell(owner, change);
    if (group === undefined) this.groups.delete(name);
  }

  /** Called when a partition merge has replaced the groups. */
  replaced(groups: ReadonlyMap<string, Group>): void {
    for (const name of [...this.groups.keys()]) this.changed(name, groups.get(name));
  }
}
