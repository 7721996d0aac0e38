import type { Mutation } from '../mutation.js';

const common = { runs: 'management' } as const;

/** Bugs in changes of the configuration (core/management/README.md). */
export const managementMutations: readonly Mutation[] = [
  {
    id: 'config-reuses-a-prepared-version',
    breaks: 'a new version is higher than any that a member has prepared',
    file: 'core/management/engine/ring-view.ts',
    find: '.map(({ promised }) => promised)',
    replace: '.map(() => 0)',
    properties: ['config: a version is one file', 'config: no applied push is lost'],
    ...common,
  },
  {
    id: 'config-votes-switch-with-each-reload',
    breaks: 'all members switch the votes at the commit',
    file: 'core/management/engine/engine.ts',
    find: 'if (!sameVotes(view.latest, summary)) this.useVotes(summary);',
    replace: '',
    properties: ['config: a change costs no quorum'],
    ...common,
  },
  {
    id: 'config-retries-a-committed-change',
    breaks: 'a change that may have been committed is never reported as refused',
    file: 'core/management/engine/coordinator.ts',
    find: 'if (proposal?.isCommitted !== true) this.proposal = undefined;',
    replace: 'if (proposal !== null) this.proposal = undefined;',
    properties: ['config: a refused push changes no node'],
    ...common,
  },
  {
    id: 'config-changes-without-quorum',
    breaks: 'only a quorate ring changes the file',
    file: 'core/management/engine/engine.ts',
    find: 'quorate: quorum.quorate, isChorale',
    replace: 'quorate: true, isChorale',
    properties: ['config: no applied push is lost', 'config: a version is one file', 'config: one quorate partition'],
    ...common,
  },
  {
    id: 'config-pushes-an-old-copy',
    breaks: 'a pushed file contains all earlier changes',
    file: 'core/management/engine/rules.ts',
    find: 'if (version !== 0 && version < latest) {',
    replace: 'if (version < 0) {',
    properties: ['config: no applied push is lost'],
    ...common,
  },
  {
    id: 'config-adds-while-a-node-is-down',
    breaks: 'every node lists a host before that starts',
    file: 'core/management/engine/rules.ts',
    find: '  if (view.absent.length > 0) return refuse(downDuringAddition(view));\n',
    replace: '',
    properties: ['config: all nodes list a host before it starts'],
    ...common,
  },
  {
    id: 'config-never-catches-up',
    breaks: 'a node takes over a version that it has missed',
    file: 'core/management/engine/engine.ts',
    find: 'if (view !== undefined) this.catchUp.advance(view);',
    replace: '',
    properties: ['config: all nodes end with one file'],
    ...common,
  },
];
