import type { Mutation } from '../../../support/mutations/mutation.js';
import { runResize } from './resize-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'empty nodes found a cluster only after they have asked the absent nodes',
    scenario: runResize,
    property: 'resize: empty nodes',
    seed: 2,
    file: 'core/replication/durable/founding.ts',
    find: 'asking: absent.some((node) => !this.known.has(node))',
    replace: 'asking: false',
  },
  {
    breaks: 'the quorum of embedded nodes follows the committed voters',
    scenario: runResize,
    property: 'resize: a majority',
    seed: 3,
    file: 'core/daemon/embedded/expected-votes.ts',
    find: 'if (isCommitted) votequorum',
    replace: 'if (isCommitted && expected < expectedVotes) votequorum',
  },
];
