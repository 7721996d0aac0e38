import { concat } from '../../../base/bytes.js';
import { viewed } from '../../../client/protocol/operations.js';
import { change, read, type SessionOperation } from '../../../client/protocol/sessions.js';
import { DefinedOperations } from './defined.js';
import { Idempotency, KeySpellings, SpellingChoice } from './idempotency.proto.js';
import { MapOperations } from './map.js';

/** The lengths of the fields of `Idempotency`. */
export const HASH_LENGTHS = { key: 22, grant: 11, token: 11, fingerprint: 16 } as const;

/** The key of a kept result begins with this. In a defined service it is the key of a timer that no handler can name. */
export const RESULT_PREFIX = '\0\0';

export type Keyed<Q> = Q & { readonly idempotency: Idempotency };

/** Changes that take effect once for each idempotency key, in whichever session they are sent. */
export const KeyedOperations = {
  transact: keyed(23, MapOperations.transact),
  change: keyed(20, DefinedOperations.change),
} as const;

/** Asks the map or a defined service under which spelling a key in quotes has its result. */
export const CHOOSE_SPELLING = read(24, KeySpellings, SpellingChoice);

/** The request is that of the plain operation, followed by the key. */
function keyed<Q, R>(id: number, plain: SessionOperation<Q, R, 'change'>): SessionOperation<Keyed<Q>, R, 'change'> {
  const encode = (request: Keyed<Q>): Uint8Array =>
    concat([plain.request.encode(request), Idempotency.encode(request.idempotency)]);
  const decode = (bytes: Uint8Array) => ({ ...plain.request.decode(bytes), idempotency: Idempotency.decode(bytes) });
  const view = (bytes: Uint8Array) => ({ ...viewed(plain.request, bytes), idempotency: Idempotency.decode(bytes) });
  return change(id, { encode, decode, view }, plain.reply);
}
