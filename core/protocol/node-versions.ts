import type { Overview } from './overview.js';

/** The features that a ring uses only if all its members have this release or a later one. */
const FEATURES: readonly (readonly [version: string, features: readonly string[]])[] = [
  ['0.1', ['larger windows']],
  ['0.2', ['CPG batches', 'the cluster map on all nodes']],
  ['0.3', ['leases', 'durable state on all nodes', 'join', 'node remove', 'config push']],
  ['0.4', ['key rotate', 'automatic rollback of a push', 'the token on demand', 'the relay', 'safe tie breaking']],
  ['0.5', ['service deploy', 'stored applications', 'idempotency keys']],
];

export interface WaitingFeatures {
  readonly features: readonly string[];
  /** The release that they need. */
  readonly version: string;
  /** The members that may lack it. */
  readonly nodes: readonly number[];
}

/** Whether a node with this `NodeView.version` may be older than a release. */
export function isBefore(version: string, release: string): boolean {
  const [major = 0, minor = 0] = version.match(/\d+/g)?.map(Number) ?? [];
  const [neededMajor, neededMinor] = release.split('.').map(Number);
  return (major - neededMajor! || minor - neededMinor!) < 0;
}

/** The features that wait for the upgrade of a member. A mixed ring is healthy, so they are no warnings. */
export function waitingFeaturesOf({ nodes }: Overview): WaitingFeatures[] {
  return FEATURES.flatMap(([release, features]) => {
    const older = nodes.filter(({ version }) => version !== undefined && isBefore(version, release));
    return older.length === 0 ? [] : [{ features, version: release, nodes: older.map(({ nodeId }) => nodeId) }];
  });
}
