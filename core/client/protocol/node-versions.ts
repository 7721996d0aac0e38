import { FEATURES, type FeatureRow } from '../../base/features.js';
import type { NodeView, Overview } from './overview.js';

export interface WaitingFeatures {
  readonly features: readonly string[];
  /** The release that they need. */
  readonly version: string;
  /** The members that may lack it. */
  readonly nodes: readonly number[];
}

/** The features that wait for the upgrade of a member. A mixed ring is healthy, so they are no warnings. */
export function waitingFeaturesOf({ nodes }: Overview): WaitingFeatures[] {
  return Object.values<FeatureRow>(FEATURES).flatMap(({ level, shown }) => {
    if (shown === undefined) return [];
    const mayLack = ({ version, featureLevel }: NodeView): boolean =>
      featureLevel === undefined ? version !== undefined && isBefore(version, shown.release) : featureLevel < level;
    const lacking = nodes.filter(mayLack).map(({ nodeId }) => nodeId);
    return lacking.length === 0 ? [] : [{ features: shown.texts, version: shown.release, nodes: lacking }];
  });
}

/** Corosync counts as older than all releases. */
function isBefore(version: string, release: string): boolean {
  const [major = 0, minor = 0] = version.match(/\d+/g)?.map(Number) ?? [];
  const [neededMajor, neededMinor] = release.split('.').map(Number);
  return (major - neededMajor! || minor - neededMinor!) < 0;
}
