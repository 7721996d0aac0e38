export interface FeatureRow {
  /** The first release that has it. */
  readonly release: string;
  /** Its name in the status, while it waits for a member. Without one, it is not shown. */
  readonly text?: string;
  /** The status shows it only where this service is loaded. */
  readonly service?: string;
}

/** These releases cannot be told apart by their service lists, so each feature has its own negotiation. */
const UNANNOUNCED = {
  largerWindows: { release: '0.1', text: 'larger windows' },
  cpgBatches: { release: '0.2', text: 'CPG batches' },
  clusterMap: { release: '0.2', text: 'the cluster map on all nodes' },
  leases: { release: '0.3', text: 'leases' },
  durableState: { release: '0.3', text: 'durable state on all nodes' },
  join: { release: '0.3', text: 'join' },
  nodeRemove: { release: '0.3', text: 'node remove' },
  configPush: { release: '0.3', text: 'config push' },
  keyRotate: { release: '0.4', text: 'key rotate' },
  pushRollback: { release: '0.4', text: 'automatic rollback of a push' },
  tokenOnDemand: { release: '0.4', text: 'the token on demand' },
  relay: { release: '0.4', text: 'the relay' },
  safeTieBreaking: { release: '0.4', text: 'safe tie breaking' },
  removalOfSeveralNodes: { release: '0.4' },
} satisfies Record<string, FeatureRow>;

/**
 * What each release can do. A new feature appends a row, and asks `ring.supports(name)`.
 *
 * A node announces its number of rows as its feature level, because builds with the same version can differ. So a row is never moved
 * or removed.
 */
export const FEATURES = {
  ...UNANNOUNCED,
  serviceDeploy: { release: '0.5', text: 'service deploy' },
  storedApplications: { release: '0.5', text: 'stored applications' },
  idempotencyKeys: { release: '0.5', text: 'idempotency keys' },
  serviceNames: { release: '0.5' },
  featureLevels: { release: '0.6' },
  fenceMemberLists: { release: '0.6', text: "fencing by the members' lists", service: 'fence' },
  effects: { release: '0.6' },
  directPath: { release: '0.6' },
  causalOrder: { release: '0.7' },
} satisfies Record<string, FeatureRow>;

export type Feature = keyof typeof FEATURES;
/** A feature that the service lists show. */
export type AnnouncedFeature = Exclude<Feature, keyof typeof UNANNOUNCED>;

export const FEATURE_NAMES = Object.keys(FEATURES) as readonly Feature[];
/** The level of this build. */
export const FEATURE_LEVEL = FEATURE_NAMES.length;

/** The lowest level that has a feature. */
export function levelOf(feature: Feature): number {
  return FEATURE_NAMES.indexOf(feature) + 1;
}
