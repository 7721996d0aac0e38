import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('resize', 'core', 'resize', ['resize: empty nodes']);

/** Bugs in the growing and shrinking of a cluster. */
export const resizeMutations: readonly Mutation[] = [
  mutation(
    'founds-before-the-answers',
    'empty nodes found a cluster only after they have asked the absent nodes',
    'replication/durable/founding.ts',
    'asking: absent.some((node) => !this.known.has(node))',
    'asking: false',
  ),
  mutation(
    'forgets-a-restarting-node',
    'a node that may have a state is awaited while it is down',
    'replication/durable/founding.ts',
    "if (state !== 'down' || !this.mayHaveState(node)) this.known",
    'this.known',
  ),
  mutation(
    'keeps-the-removed-vote',
    'the quorum of embedded nodes follows the committed voters',
    'daemon/embedded/expected-votes.ts',
    'if (isCommitted) votequorum',
    'if (isCommitted && expected < expectedVotes) votequorum',
    ['resize: a majority'],
  ),
  mutationsOf('resize', 'core', 'unlisted-holders', ['resize: a node that has missed'])(
    'forgets-unlisted-voters',
    'a node with an unused log waits for voters that are no longer listed',
    'replication/durable/reused-hosts.ts',
    '[configured, ...voters.map(withWitness)]',
    '[configured]',
  ),
];
