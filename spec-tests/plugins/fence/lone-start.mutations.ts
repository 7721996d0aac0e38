import type { Mutation } from '../../support/mutations/mutation.js';
import { runLoneStart } from './lone-start-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a provisional domain loses a merge',
    scenario: runLoneStart,
    property: 'fence: the work of that peer',
    seed: 1,
    file: 'plugins/fence/engine.ts',
    find: 'return this.state.isProvisional;',
    replace: 'return false;',
  },
];
