import type { PartHost } from '../../replication/sessions/part.js';
import { CHOOSE_SPELLING } from '../protocol/idempotency.js';
import { invalid } from '../protocol/values.js';
import type { Layer } from '../store/layer.js';
import { findResult } from './results.js';

/**
 * Release 0.5.0 hashes a key with its quotes, and later releases without. A repetition has to find the first result across an upgrade,
 * so the spelling that has a result wins. A new key keeps its quotes while a member runs 0.5.0, which may get the repetition.
 *
 * The choice is a read before the change, and not a part of it, because the replicas of all releases must apply a change alike.
 */
export function serveSpellingChoice(host: PartHost<unknown>, results: () => Layer): void {
  host.serveRead(CHOOSE_SPELLING, ({ quoted, plain }) => {
    if (quoted === undefined || plain === undefined) throw invalid('give both spellings of the idempotency key');
    if (findResult(results(), quoted) !== undefined) return { isQuoted: true };
    if (findResult(results(), plain) !== undefined) return { isQuoted: false };
    return { isQuoted: host.context.ring.supports?.('featureLevels') === false };
  });
}
