import { attempt } from '../../../../base/errors.js';

const MAX_DEPTH = 3;
const MAX_CAUSES = 4;

/** With the causes, since `fetch` says only "fetch failed", and a refused connection to several addresses has no message at all. */
export function textOf(thrown: unknown, depth = 0): string {
  if (typeof thrown !== 'object' || thrown === null) return String(thrown);
  const { name, message, code, cause, errors, stack } = thrown as Record<string, unknown>;
  if (!(thrown instanceof Error) && typeof stack !== 'string') return objectText(thrown);
  const causes = [...(Array.isArray(errors) ? errors : []), ...(cause === undefined ? [] : [cause])];
  const details = causes
    .slice(0, depth < MAX_DEPTH ? MAX_CAUSES : 0)
    .map((one) => textOf(one, depth + 1))
    .join('; ');
  const text = message && details ? `${message} (${details})` : String(message || details || code || '');
  return depth === 0 ? `${name}: ${text}` : text;
}

/** A `Response` has its status only as a getter, and an SDK's reply may contain itself. */
function objectText(thrown: object): string {
  const own = attempt(() => String(thrown));
  if (own !== undefined && !own.includes('[object ')) return own;
  const { message, code, status } = thrown as Record<string, unknown>;
  const known = { message, code, status };
  return attempt(() => JSON.stringify({ ...known, ...thrown })) ?? JSON.stringify(known);
}
