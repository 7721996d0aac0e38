import { keyBytes } from 'chorale/sdk/library';
import type { OwnerId, Steps } from 'chorale/sdk/engine';
import type { Group } from './group.js';
import type { GroupChanged } from './messages.proto.js';
import { GroupChange } from './protocol.js';

interface Tracked {
  readonly owners: Set<OwnerId>;
  /** The members last reported to the trackers. */
  shown: readonly string[];
}

/** The local clients that track queue groups. */
export class GroupTrackers {
  private readonly groups = new Map<string, Tracked>();

  constructor(private readonly notify: (owner: OwnerId, change: GroupChanged) => void) {}

  track(owner: OwnerId, { name, members }: Group): void {
    const tracked = this.groups.get(name) ?? { owners: new Set(), shown: [...members] };
    tracked.owners.add(owner);
    this.groups.set(name, tracked);
  }

  untrack(owner: OwnerId, name: string): void {
    const tracked = this.groups.get(name);
    tracked?.owners.delete(owner);
    if (tracked?.owners.size === 0) this.groups.delete(name);
  }

  gone(owner: OwnerId): void {
    for (const name of [...this.groups.keys()]) this.untrack(owner, name);
  }

  /** Notifies the trackers of a group's changes. `group` is undefined if it was deleted, which ends tracking. */
  *changed(name: string, group: Group | undefined): Steps {
    const tracked = this.groups.get(name);
    if (tracked === undefined) return;
    const members = group?.members ?? new Set<string>();
    const shown = new Set(tracked.shown);
    const left = tracked.shown.filter((one) => !members.has(one));
    const isSame = left.length === 0 && members.size === shown.size;
    if (group !== undefined && isSame) return;
    const { NO_CHANGE, ADDED, REMOVED } = GroupChange;
    const changes = [
      ...[...members].map((one) => ({ queue: keyBytes(one), change: shown.has(one) ? NO_CHANGE : ADDED })),
      ...left.map((one) => ({ queue: keyBytes(one), change: REMOVED })),
    ];
    tracked.shown = [...members];
    const change = { name: keyBytes(name), policy: group?.policy ?? 0, changes, deleted: group === undefined };
    for (const owner of tracked.owners) {
      this.notify(owner, change);
      yield;
    }
    if (group === undefined) this.groups.delete(name);
  }

  /** Called when a partition merge has replaced the groups. */
  *replaced(groups: ReadonlyMap<string, Group>): Steps {
    for (const name of [...this.groups.keys()]) {
      yield* this.changed(name, groups.get(name));
      yield;
    }
  }
}
