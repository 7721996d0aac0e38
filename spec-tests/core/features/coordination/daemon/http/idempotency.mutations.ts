import type { Mutation } from '../../../../../support/mutations/mutation.js';
import { runIdempotency } from './idempotency-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'two requests that run at once take effect once',
    scenario: runIdempotency,
    property: 'idempotency: one effect',
    seed: 1,
    file: 'core/features/coordination/defined/interpreter.ts',
    find: 'once({ keys: this.draft,',
    replace: 'once({ keys: this.committed,',
  },
  {
    breaks: 'a repetition gets the first error too',
    scenario: runIdempotency,
    property: 'idempotency: every answer is the first result',
    seed: 1,
    file: 'core/features/coordination/idempotency/results.ts',
    find: '  store.keep(',
    replace: "  if (result.error === '') store.keep(",
  },
  {
    breaks: 'the same key with another request is refused',
    scenario: runIdempotency,
    property: 'idempotency: another request is refused',
    seed: 1,
    file: 'core/features/coordination/idempotency/results.ts',
    find: 'byte === fingerprint[at]',
    replace: 'byte === fingerprint[at] || true',
  },
];
