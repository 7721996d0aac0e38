import type {
  Idempotency,
  KeySpellings,
  SpellingChoice,
} from '../../features/coordination/protocol/idempotency.proto.js';

/** A satellite whose parent ran release 0.5.0 has kept this failure under the quoted spelling, and the result under the plain one. */
export const KEPT_WITHOUT_QUOTES =
  'an upgraded satellite has received this request before: repeat it without the quotes of its Idempotency-Key';

/** Sends a change whose idempotency key is in quotes under the spelling that key-spelling.ts chooses. */
export async function sendQuoted<R>(
  spellings: Required<KeySpellings>,
  choose: (spellings: KeySpellings) => Promise<SpellingChoice>,
  send: (idempotency: Idempotency) => Promise<R>,
): Promise<R> {
  const { quoted, plain } = spellings;
  if (!(await choose(spellings)).isQuoted) return send(plain);
  return send(quoted).catch((error: Error) =>
    error.message === KEPT_WITHOUT_QUOTES ? send(plain) : Promise.reject(error),
  );
}
