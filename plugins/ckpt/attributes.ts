import { invalid, isTime, type SaTime } from 'chorale/sdk/library';
import { CreationFlags } from './protocol.js';

/** SaCkptCheckpointCreationAttributesT. Sizes are bytes; `retentionDuration` nanoseconds. */
export interface CreationAttributes {
  /** CreationFlags. */
  readonly creationFlags: number;
  /** Maximum total size of all sections; at most maxSections * maxSectionSize. */
  readonly checkpointSize: number;
  /** The time for which the checkpoint is retained after its last close; SA_TIME_END means forever. */
  readonly retentionDuration: SaTime;
  readonly maxSections: number;
  readonly maxSectionSize: number;
  /** At most 65535. */
  readonly maxSectionIdSize: number;
  /**
   * A Chorale extension: only section sizes are limited, and `checkpointSize` is not enforced. Programs written for openais rely on
   * this. Only the creator's value counts.
   */
  readonly anyTotal?: boolean;
}

/** The length of a section id is an SaUint16T. */
export const MAX_ID_BYTES = 0xffff;

const { WR_ALL_REPLICAS, WR_ACTIVE_REPLICA, WR_ACTIVE_REPLICA_WEAK, CHECKPOINT_COLLOCATED } = CreationFlags;
const UPDATE_OPTIONS: readonly number[] = [WR_ALL_REPLICAS, WR_ACTIVE_REPLICA, WR_ACTIVE_REPLICA_WEAK];

/** Throws ERR_INVALID_PARAM. */
export function checkAttributes(attributes: CreationAttributes): void {
  const { creationFlags, checkpointSize, retentionDuration, maxSections, maxSectionSize, maxSectionIdSize } =
    attributes;
  const isUint32 = Number.isInteger(creationFlags) && creationFlags >= 0 && creationFlags < 2 ** 32;
  if (!isUint32 || !UPDATE_OPTIONS.includes(creationFlags & ~CHECKPOINT_COLLOCATED)) {
    throw invalid(`creationFlags ${creationFlags}: set exactly one WR flag, and optionally COLLOCATED`);
  }
  for (const [name, value, max] of [
    ['checkpointSize', checkpointSize, Number.MAX_SAFE_INTEGER],
    ['maxSections', maxSections, 2 ** 32 - 1],
    ['maxSectionSize', maxSectionSize, Number.MAX_SAFE_INTEGER],
    ['maxSectionIdSize', maxSectionIdSize, MAX_ID_BYTES],
  ] as const) {
    if (!Number.isInteger(value) || value < 0 || value > max) {
      throw invalid(`${name} ${value}: must be an integer from 0 to ${max}`);
    }
  }
  if (maxSections === 0) throw invalid('maxSections 0: a checkpoint must allow at least one section');
  if (maxSections > 1 && maxSectionIdSize === 0) {
    throw invalid('maxSectionIdSize 0: section ids are required unless maxSections is 1');
  }
  if (checkpointSize > maxSections * maxSectionSize) {
    throw invalid(
      `checkpointSize ${checkpointSize}: exceeds maxSections * maxSectionSize, ${maxSections * maxSectionSize}`,
    );
  }
  checkRetention(retentionDuration);
}

/** Throws ERR_INVALID_PARAM. */
export function checkRetention(duration: SaTime): void {
  if (!isTime(duration) || duration < 0n) {
    throw invalid('the retention duration must be in nanoseconds, a bigint from 0n to SA_TIME_END');
  }
}

/** Compares creation attributes except the retention duration, which may have been changed since creation. */
export function sameCheckpoint(a: CreationAttributes, b: CreationAttributes): boolean {
  return (
    a.creationFlags === b.creationFlags &&
    a.checkpointSize === b.checkpointSize &&
    a.maxSections === b.maxSections &&
    a.maxSectionSize === b.maxSectionSize &&
    a.maxSectionIdSize === b.maxSectionIdSize
  );
}
