import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('idempotency', 'core/features/coordination', 'idempotency', ['idempotency:']);
const RESULTS = 'idempotency/results.ts';

/** Bugs in changes that have an idempotency key. */
export const idempotencyMutations = [
  mutation(
    'looks-only-at-committed-results',
    'two requests that run at once take effect once',
    'defined/interpreter.ts',
    'once({ keys: this.draft,',
    'once({ keys: this.committed,',
  ),
  mutation(
    'keeps-no-error',
    'a repetition gets the first error too',
    RESULTS,
    '  store.keep(',
    "  if (result.error === '') store.keep(",
  ),
  mutation(
    'ignores-the-request',
    'the same key with another request is refused',
    RESULTS,
    'byte === fingerprint[at]',
    'byte === fingerprint[at] || true',
  ),
  mutation(
    'ignores-the-caller',
    "a caller cannot get another's result",
    RESULTS,
    'isOwn ? keys.get(key) : undefined',
    'isOwn || true ? keys.get(key) : undefined',
  ),
  mutation(
    'forgets-results-with-the-token',
    'a key outlasts the rotation of a token',
    RESULTS,
    'key.startsWith(idempotency.grant, prefix.length) || ',
    '',
  ),
];
