import type { Mutation } from '../../support/mutations/mutation.js';
import { runAgents } from './agent-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a leftover of an earlier file holds the SGs with its agent',
    scenario: runAgents,
    property: 'amf: a resource starts only',
    seed: 25,
    file: 'plugins/amf/node/leftover-report.ts',
    find: 'isUnknown || agents.size > 0',
    replace: 'isUnknown',
  },
  {
    breaks: 'an orderly stop waits for the running action',
    scenario: runAgents,
    property: 'amf: an orderly stop',
    seed: 1,
    file: 'plugins/amf/node/handover.ts',
    find: 'private begin(): void {',
    replace: 'private begin(): void {\n    this.dependencies.duty.gate.close();',
  },
];
