import type { OwnerId } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { ProtectionGroup } from './messages.proto.js';
import type { AmfModel } from './model/index.js';
import { HaState } from './states.js';

/** Protection group tracking for this node's clients. */
export class ProtectionGroups {
  /** By CSI: the tracking clients, and the last notification sent. */
  private readonly followed = new Map<string, { readonly owners: Set<OwnerId>; shown: string }>();

  constructor(private readonly notify: (owner: OwnerId, group: ProtectionGroup) => void) {}

  follow(owner: OwnerId, group: ProtectionGroup): void {
    const known = this.followed.get(group.work);
    if (known !== undefined) known.owners.add(owner);
    else this.followed.set(group.work, { owners: new Set([owner]), shown: JSON.stringify(group) });
  }

  unfollow(owner: OwnerId, work: string): void {
    const known = this.followed.get(work);
    if (!known?.owners.delete(owner)) throw new SaError('ERR_NOT_EXIST', `${work} is not tracked`);
    if (known.owners.size === 0) this.followed.delete(work);
  }

  ownerGone(owner: OwnerId): void {
    for (const [work, { owners }] of this.followed)
      if (owners.delete(owner) && owners.size === 0) this.followed.delete(work);
  }

  /** Notifies the clients of groups that have changed. */
  update(model: AmfModel): void {
    for (const [work, followed] of this.followed) {
      const group = protectionGroupOf(model, work);
      const text = JSON.stringify(group);
      if (text === followed.shown) continue;
      followed.shown = text;
      for (const owner of followed.owners) this.notify(owner, group);
    }
  }
}

/** The components that a CSI is assigned to. Active ones have rank 0. */
export function protectionGroupOf({ cluster }: AmfModel, work: string): ProtectionGroup {
  const instance = cluster.works.get(work);
  const components = instance?.group.units.flatMap((unit) => unit.components) ?? [];
  const members = components.flatMap(({ name, state, unit }) => {
    const ha = state.held[work];
    if (ha === undefined) return [];
    const rank = ha === HaState.STANDBY ? (unit.state.assignments[instance!.name]?.rank ?? 0) : 0;
    return [{ component: name, ha, rank }];
  });
  return { work, members };
}
