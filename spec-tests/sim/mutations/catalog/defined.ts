import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('defined', 'core/coordination/defined', 'defined', ['defined: once and in order']);

/** Bugs in defined services. */
export const definedMutations: readonly Mutation[] = [
  mutation(
    'keeps-the-writes-of-a-failed-call',
    'a change is a transaction',
    'transaction.ts',
    'this.writes = new Layer(input.keys);\n      this.result = attempt',
    'this.result = attempt',
  ),
  mutation(
    'applies-stale-effects',
    'effects build on the last ones',
    'engine.ts',
    'piece.base === header.head',
    'piece.base !== 0',
  ),
  mutation(
    'forgets-absent-voters',
    'a migration waits for all listed nodes',
    'engine.ts',
    '[...present, ...absent]',
    'present',
    ['defined: one migration'],
  ),
  mutation(
    'reads-with-new-code',
    'a handler sees only the state of its version',
    'reads.ts',
    'host.code.version !== header.version || ',
    '',
    ['defined: a read sees', 'defined: a watch follows'],
  ),
  mutation(
    'loses-due-timers',
    'a timer survives a change of the members',
    'engine.ts',
    "header.failure = '';",
    "header.failure = '';\n    this.current.due.clear();",
    ['defined: a timer runs once'],
  ),
  mutation('does-not-wake-watches', 'a watch gets the latest result', 'engine.ts', 'this.reads.written(key);', '', [
    'defined: a watch follows',
  ]),
];
