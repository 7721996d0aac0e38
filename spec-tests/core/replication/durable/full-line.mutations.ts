import type { Mutation } from '../../../support/mutations/mutation.js';
import { runFullLine } from './full-line-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the token paces long frames on a slow line',
    scenario: runFullLine,
    property: 'full line: ',
    seed: 1,
    file: 'core/totem/srp/byte-window.ts',
    find: 'frameBytes > PACKET_BYTES',
    replace: 'false',
  },
];
