import { findResult } from '../../features/coordination/idempotency/results.js';
import { CHOOSE_SPELLING } from '../../features/coordination/protocol/idempotency.js';
import { invalid } from '../../features/coordination/protocol/values.js';
import type { Layer } from '../../features/coordination/store/layer.js';
import type { PartHost } from '../../replication/sessions/part.js';

/**
 * Release 0.5.0 has hashed an idempotency key with its quotes, and later releases hash it without. A repetition has to find the first
 * result across an upgrade, so the spelling that has a result wins.
 *
 * The choice is a read before the change, and not a part of it, because a replay must apply a change as its release did.
 */
export function serveSpellingChoice(host: PartHost<unknown>, results: () => Layer): void {
  host.serveRead(CHOOSE_SPELLING, ({ quoted, plain }) => {
    if (quoted === undefined || plain === undefined) throw invalid('give both spellings of the idempotency key');
    return { isQuoted: findResult(results(), quoted) !== undefined };
  });
}
