import { levelOf } from '../base/features.js';
import type { AnnouncedFeature } from '../base/features.js';
import type { ChoraleNode } from './node.js';

/** The other members that have not announced the feature. */
export function membersLacking({ members, nodeId, host }: ChoraleNode, feature: AnnouncedFeature): number[] {
  return members.filter((member) => member !== nodeId && (host.featureLevelOf(member) ?? 0) < levelOf(feature));
}
