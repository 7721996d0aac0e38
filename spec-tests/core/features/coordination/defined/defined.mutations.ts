import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runDefined } from './defined-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'effects build on the last ones',
    scenario: runDefined,
    property: 'defined: once and in order',
    seed: 7,
    file: 'core/features/coordination/defined/applier.ts',
    find: 'piece.base === header.head',
    replace: 'piece.base !== 0',
  },
  {
    breaks: 'a migration waits for all listed nodes',
    scenario: runDefined,
    property: 'defined: one migration',
    seed: 1,
    file: 'core/features/coordination/defined/code-agreement.ts',
    find: '[...present, ...absent]',
    replace: 'present',
  },
  {
    breaks: 'a handler sees only the state of its version',
    scenario: runDefined,
    property: 'defined: a read sees what was answered',
    seed: 1,
    file: 'core/features/coordination/defined/reader.ts',
    find: 'code.version === current.header.version && ',
    replace: '',
  },
  {
    breaks: 'a timer survives a change of the members',
    scenario: runDefined,
    property: 'defined: a timer runs once',
    seed: 1,
    file: 'core/features/coordination/defined/code-agreement.ts',
    find: "header.failure = '';",
    replace: `header.failure = '';
    for (const key of this.host.current.due) this.host.current.due.delete(key);`,
  },
  {
    breaks: 'a watch gets the latest result',
    scenario: runDefined,
    property: 'defined: a watch follows',
    seed: 1,
    file: 'core/features/coordination/defined/applier.ts',
    find: 'this.host.reads.written(write);',
    replace: '',
  },
];
