import type { Mutation } from '../../support/mutations/mutation.js';
import { runExceptions } from './exceptions-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a bad request fails only its own call',
    scenario: (seed) => runExceptions(seed, ['a bad request fails only its own call']),
    property: 'a bad request fails only its own call',
    seed: 1,
    file: 'core/replication/handler-exceptions.ts',
    find: 'comparesAfter = sequence',
    replace: 'comparesAfter = Infinity',
  },
  {
    breaks: 'a node whose handler alone has thrown is isolated before it answers',
    scenario: (seed) => runExceptions(seed, ['a node whose handler alone has thrown is isolated before it answers']),
    property: 'a node whose handler alone has thrown is isolated before it answers',
    seed: 1,
    file: 'core/replication/handler-exceptions.ts',
    find: 'this.engine.clients.suspend();',
    replace: '',
  },
  {
    breaks: 'the states stay equal if the ring changes right after an exception',
    scenario: (seed) => runExceptions(seed, ['the states stay equal if the ring changes right after an exception']),
    property: 'the states stay equal if the ring changes right after an exception',
    seed: 2,
    file: 'core/replication/handler-exceptions.ts',
    find: 'return this.isPending ?',
    replace: 'return false ?',
  },
  {
    breaks: 'restarts after a failure on all nodes keep the state and its deadlines, and revive nothing',
    scenario: (seed) =>
      runExceptions(seed, [
        'restarts after a failure on all nodes keep the state and its deadlines, and revive nothing',
      ]),
    property: 'restarts after a failure on all nodes keep the state and its deadlines, and revive nothing',
    seed: 1,
    file: 'core/replication/memory-mode.ts',
    find: 'this.earlier.inherited = kept;',
    replace: '',
  },
  {
    breaks: 'a node that has started empty does not replace a kept state',
    scenario: (seed) => runExceptions(seed, ['a node that has started empty does not replace a kept state']),
    property: 'a node that has started empty does not replace a kept state',
    seed: 1,
    file: 'core/replication/kept-state.ts',
    find: '> (own.since ?? Infinity)',
    replace: '> Infinity',
  },
  {
    breaks: 'a restart that would lose the latest state is refused',
    scenario: (seed) => runExceptions(seed, ['a restart that would lose the latest state is refused']),
    property: 'a restart that would lose the latest state is refused',
    seed: 1,
    file: 'core/host/loading/restart-state.ts',
    find: "copy.kind === 'latest'",
    replace: 'true',
  },
  {
    breaks: 'the last copy of a low-level engine is not restarted without a refusal',
    scenario: (seed) => runExceptions(seed, ['the last copy of a low-level engine is not restarted without a refusal']),
    property: 'the last copy of a low-level engine is not restarted without a refusal',
    seed: 1,
    file: 'core/host/loading/restart-state.ts',
    find: '!mayHaveState(service)',
    replace: 'true',
  },
];
