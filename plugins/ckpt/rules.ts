import type { Rules } from 'chorale/sdk/engine';

/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their states stay the same. */
export const SINCE = {
  /** A merge keeps the sections of all partitions. */
  unites: 1,
  /** A checkpoint's sections may exceed its checkpointSize. */
  anyTotal: 2,
  /** Retention timers that start together are stamped in checkpoint id order. */
  stampsInOrder: 3,
  /** A write to a collocated checkpoint returns only when its active replica has it. */
  waitsForActive: 4,
  /** A new checkpoint gets another id if a retained one was created through a handle with the same number. */
  uniqueIds: 5,
} as const;

export type CkptRules = Rules<keyof typeof SINCE>;
