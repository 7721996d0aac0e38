import type { Mutation } from '../../../support/mutations/mutation.js';
import { runMove } from './move-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a join ends when the node counts',
    scenario: runMove,
    property: 'move: a join ends when the node counts',
    seed: 1,
    file: 'core/features/management/engine/procedures.ts',
    find: 'if (obstacle === undefined || readiness.isHopeless) return obstacle;',
    replace: 'if (current !== undefined) return undefined;',
  },
  {
    breaks: 'a node votes after its catch-up',
    scenario: runMove,
    property: 'move: a node votes after its catch-up',
    seed: 1,
    file: 'core/features/management/engine/pending-nodes.ts',
    find: 'watch.poll(view) === undefined',
    replace: 'true',
  },
  {
    breaks: 'votes change when all nodes count',
    scenario: runMove,
    property: 'move: votes change when all nodes count',
    seed: 1,
    file: 'core/features/management/engine/procedures.ts',
    find: "this.change(request, 'same votes')",
    replace: 'this.change(request)',
  },
  {
    breaks: 'a removal waits for every service',
    scenario: runMove,
    property: 'move: a removal waits for every service',
    seed: 1,
    file: 'core/features/management/engine/procedures.ts',
    find: 'yield* this.drain(nodeId, isCancelled)',
    replace: 'undefined',
  },
  {
    breaks: 'a failed removal resumes the node',
    scenario: runMove,
    property: 'move: a failed removal resumes the node',
    seed: 1,
    file: 'core/features/management/engine/procedures.ts',
    find: 'yield* this.resume(nodeId)',
    replace: 'undefined',
  },
  {
    breaks: 'a node leaves after the change of voters',
    scenario: runMove,
    property: 'move: a node leaves after the change of voters',
    seed: 1,
    file: 'core/features/management/engine/engine.ts',
    find: ' || !this.isReleased(view)',
    replace: '',
  },
];
