import type { Mutation } from '../../support/mutations/mutation.js';
import { runEvidence } from './evidence-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a port that is off while its node runs does not count',
    scenario: runEvidence,
    property: 'fence evidence:',
    seed: 1,
    file: 'plugins/fence/evidence/verdict.ts',
    find: 'needed.find(isOff)',
    replace: 'needed.find(() => false)',
  },
  {
    breaks: 'a node with a new disk gets the evidence',
    scenario: runEvidence,
    property: 'fence evidence:',
    seed: 3,
    file: 'plugins/fence/evidence/collector.ts',
    find: 'this.table.merge(entries);',
    replace: '',
  },
  {
    breaks: 'evidence ends with its plug',
    scenario: runEvidence,
    property: 'fence evidence:',
    seed: 1,
    file: 'plugins/fence/evidence/table.ts',
    find: 'plugsOf(use).join()',
    replace: '0',
  },
];
