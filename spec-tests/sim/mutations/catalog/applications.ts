import type { Mutation } from '../mutation.js';

const ONE_OWNER = ['amf: work has one owner'];

/** Bugs in the Availability Management Framework (docs/programming/amf.md). */
export const applicationMutations: readonly Mutation[] = [
  {
    id: 'cut-off-node-works-on',
    breaks: 'a node that is not quorate ends what it runs, before others begin it',
    file: 'core/supervision/quorum-gate.ts',
    find: 'const poll =',
    replace: 'Object.assign(options, { quorum: { quorate: true } });\n    const poll =',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'next-owner-before-the-last-has-let-go',
    breaks: 'a step begins when all have answered to the one before',
    file: 'plugins/amf/model/group-plan.ts',
    find: 'if (!instances.every((instance) => group.units.every((unit) => isSettled(unit, instance)))) return false;',
    replace: '',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'killed-component-not-waited-for',
    breaks: 'what failed is gone before another one takes over',
    file: 'core/supervision/program-supervisor.ts',
    find: 'this.end(name, gone, failed);',
    replace: 'gone();',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'node-begins-again-before-its-processes-are-gone',
    breaks: 'a node that ends everything tells the others when the last process is gone',
    file: 'core/supervision/quorum-gate.ts',
    find: 'this.options.killAll(() => {',
    replace: 'this.options.killAll(() => undefined);\n    queueMicrotask(() => {',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'who-was-not-quorate-begins-at-once',
    breaks: 'who is quorate again waits for the nodes that may have been meanwhile',
    file: 'plugins/amf/model/index.ts',
    find: 'if (isAwake) for',
    replace: 'if (false) for',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'lost-node-not-waited-for',
    breaks: 'the work of a lost node waits for as long as that may not know it (takeoverDelay)',
    file: 'plugins/amf/model/index.ts',
    find: 'if (takeoverDelay === 0) return;',
    replace: 'if (takeoverDelay >= 0) return;',
    properties: ONE_OWNER,
    runs: 'applications',
  },
];
