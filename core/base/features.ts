export interface FeatureRow {
  /** The lowest feature level that has it. A level is never used again. */
  readonly level: number;
  /** Its line in the status while it waits for a member. Without this, it is not shown. */
  readonly shown?: {
    /** The release from which on a member has it. */
    readonly release: string;
    readonly texts: readonly string[];
  };
}

/**
 * What a member can do. A new feature appends a row with the next level, and asks `ring.supports(name)`.
 *
 * A node announces its level, because builds with the same version can differ. That of Corosync is 0, so it lacks every feature.
 */
export const FEATURES = {
  /** The level of 0.7.0, so it also stands for all else that only Corosync lacks. */
  causalOrder: {
    level: 23,
    shown: {
      release: '0.7',
      texts: [
        'larger windows',
        'CPG batches',
        'the cluster map and durable state on all nodes',
        'leases',
        'the token on demand',
        'the relay',
        'join',
        'node remove',
        'config push',
        'key rotate',
      ],
    },
  },
} satisfies Record<string, FeatureRow>;

export type Feature = keyof typeof FEATURES;

/** The level of this build. */
export const FEATURE_LEVEL = Math.max(...Object.values(FEATURES).map(({ level }) => level));

/** The lowest level that has a feature. */
export function levelOf(feature: Feature): number {
  return FEATURES[feature].level;
}
