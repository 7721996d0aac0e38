import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('amf-store', 'plugins/amf', 'amf-store', ['amf store: a']);
const ofAbsence = mutationsOf('amf-absence', 'plugins/amf/storage', 'amf-absence', ['amf absence: a node']);
const ofTrial = mutationsOf('amf-trial', 'plugins/amf', 'amf-trial', ['amf trial: a', 'amf trial: only']);

/** Bugs in the storage of AMF's configuration and administrative states, and in the first start of a definition. */
export const amfStoreMutations: readonly Mutation[] = [
  mutation(
    'ignores-base',
    'an edit is void if another change came first',
    'loader.ts',
    'base !== definition.version',
    'client === undefined && base !== definition.version',
  ),
  mutation(
    'early-reply',
    'a change is acknowledged when it is stored',
    'storage/storage.ts',
    'if (obstacle !== undefined) return done(obstacle);',
    'return done(obstacle);',
  ),
  mutation(
    'trusts-memory',
    'a memory that is out of date gives way to the store',
    'storage/storage.ts',
    "definition.follows(stored) || reason === 'conflict'",
    'definition.record !== undefined',
  ),
  mutation(
    'ignores-edit',
    'an edited file wins at a start of all nodes',
    'storage/storage.ts',
    'return this.isAtStart && ',
    'return false && ',
  ),
  ofAbsence('no-wait', 'a node that was left behind waits', 'storage.ts', ' && !this.store.isLeftBehind', ''),
  ofTrial('keeps-failure', 'a change that fails is rolled back', 'trials.ts', 'text: next, verdict', 'text, verdict'),
  ofTrial(
    'fences',
    'a change on trial gets no node fenced',
    'stop-failures.ts',
    ' && trialIn(unit.configuration) === undefined',
    '',
  ),
  ofTrial(
    'second-node',
    'a trial fails with its node',
    'model/index.ts',
    'if (unit.hasActiveAssignment)',
    'if (false)',
  ),
  ofTrial(
    'stops-foreign',
    'a trial stops nothing that it finds',
    'node/agent-resource.ts',
    'this.mustSpare(result)',
    'false',
  ),
  ofTrial(
    'no-outside-probe',
    'a first start waits for the probes of all members',
    'engine.ts',
    'this.outsideProbes.blocks(group)',
    'false',
  ),
  ofTrial('all-at-once', 'a trial begins on one node', 'model/trial.ts', 'hasRun || unit === first', 'true'),
  ofTrial(
    'shares-node',
    'an application that gives way stops before the other starts',
    'model/life-cycle.ts',
    'if (awaitsDisplaced(unit)) return false;',
    '',
  ),
];
