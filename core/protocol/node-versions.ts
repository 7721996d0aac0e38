import { FEATURES, FEATURE_NAMES, levelOf, type Feature, type FeatureRow } from '../base/features.js';
import type { NodeView, Overview } from './overview.js';

export interface WaitingFeatures {
  readonly features: readonly string[];
  /** The release that they need. */
  readonly version: string;
  /** The members that may lack it. */
  readonly nodes: readonly number[];
}

/** Whether a member may lack a feature. */
export function mayLack({ version, featureLevel }: NodeView, feature: Feature): boolean {
  if (featureLevel !== undefined) return featureLevel < levelOf(feature);
  return version !== undefined && isBefore(version, FEATURES[feature].release);
}

/** The features that wait for the upgrade of a member. A mixed ring is healthy, so they are no warnings. */
export function waitingFeaturesOf({ nodes, status }: Overview): WaitingFeatures[] {
  const waiting: (WaitingFeatures & { features: string[] })[] = [];
  for (const feature of FEATURE_NAMES) {
    const { release, text, service }: FeatureRow = FEATURES[feature];
    const isUsed = service === undefined || status.services.some((each) => each.service === service);
    const older = nodes.filter((node) => mayLack(node, feature)).map(({ nodeId }) => nodeId);
    if (text === undefined || !isUsed || older.length === 0) continue;
    const last = waiting.at(-1);
    if (last?.version === release && last.nodes.join() === older.join()) last.features.push(text);
    else waiting.push({ features: [text], version: release, nodes: older });
  }
  return waiting;
}

/** A range counts as its oldest release, and Corosync as older than all. */
function isBefore(version: string, release: string): boolean {
  const [major = 0, minor = 0] = version.match(/\d+/g)?.map(Number) ?? [];
  const [neededMajor, neededMinor] = release.split('.').map(Number);
  return (major - neededMajor! || minor - neededMinor!) < 0;
}
