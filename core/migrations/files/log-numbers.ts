import type { Steps } from '../../replication/storage/steps.js';

/** The result of reading the segments of one generation by themselves. */
export interface RankedGeneration {
  /** A number in the owner's metadata that never falls. */
  readonly rank: number;
  readonly isDamaged: boolean;
}

/**
 * The generation of segments that holds a log. That is the one with the highest number, unless release 0.3 failed to list the
 * directory: it then began its numbers again, and left the old files in place. The log removes the other generations when it opens.
 *
 * @param generations the highest number first
 */
export function* latestGeneration(
  generations: readonly number[],
  read: (generation: number) => Steps<RankedGeneration>,
): Steps<number> {
  let latest = generations[0]!;
  let highestRank = -Infinity;
  for (const generation of generations) {
    const { rank, isDamaged } = yield* read(generation);
    // Damage may hide a higher rank, and must not bring back the files that were being replaced.
    if (isDamaged && generation === latest) break;
    if (rank > highestRank) [latest, highestRank] = [generation, rank];
  }
  return latest;
}
