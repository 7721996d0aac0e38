import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('exceptions', 'core', 'exceptions');
const breaking = (promise: string) => (id: string, file: string, find: string, replace: string) =>
  mutation(id, promise, file, find, replace, [promise]);

const ofCall = breaking('a bad request fails only its own call');
const ofOne = breaking('a node whose handler alone has thrown is isolated before it answers');
const ofRing = breaking('the states stay equal if the ring changes right after an exception');
const ofKept = breaking('restarts after a failure on all nodes keep the state and its deadlines, and revive nothing');
const ofEmpty = breaking('a node that has started empty does not replace a kept state');
const ofRefusal = breaking('a restart that would lose the latest state is refused');
const ofLowLevel = breaking('the last copy of a low-level engine is not restarted without a refusal');

const [AGREEMENT, MODE] = ['replication/handler-exceptions.ts', 'replication/memory-mode.ts'];
const EARLIER = 'replication/memory/earlier-state.ts';

/** Bugs with which an exception costs an engine in memory its state (docs/reference/plugins/replicated-engine.md). */
export const exceptionMutations = [
  ofCall('always-isolate', AGREEMENT, 'comparesAfter = sequence', 'comparesAfter = Infinity'),
  ofOne('answer-at-once', AGREEMENT, 'this.engine.clients.suspend();', ''),
  ofRing('keep-the-lineage', AGREEMENT, 'return this.isPending ?', 'return false ?'),
  ofKept('restart-empty', MODE, 'this.earlier.inherited = kept;', ''),
  ofKept('lose-deadlines', EARLIER, 'yield* expiries.mergeInSteps([deadlines]);', ''),
  ofKept('merge-an-old-copy', EARLIER, 'this.replica.sequence = kept.sequence;', ''),
  ofEmpty('trust-any-member', 'replication/kept-state.ts', '> (own.since ?? Infinity)', '> Infinity'),
  ofRefusal('use-an-outdated-copy', 'host/loading/restart-state.ts', "copy.kind === 'latest'", 'true'),
  ofRefusal('let-a-joiner-start-empty', MODE, 'this.refuseEmptyStart(result);', ''),
  ofLowLevel('empty-silently', 'host/loading/restart-state.ts', '!mayHaveState(service)', 'true'),
];
