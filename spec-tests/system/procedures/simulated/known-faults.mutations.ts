import type { Mutation } from '../../../support/mutations/mutation.js';
import { runKnownFault } from './known-faults.js';
import { Property } from './properties.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'the last holder of a state in memory waits for its transfer',
    scenario: (seed) => runKnownFault('a rolling restart deletes a checkpoint', seed),
    property: Property.MEMORY,
    seed: 1,
    file: 'core/host/stopping/planned-stop.ts',
    find: 'const beganAt = this.node.clock.now();',
    replace: 'const beganAt = 0; return;',
  },
  {
    breaks: 'a join and a removal ask who has the data',
    scenario: (seed) => runKnownFault('a join and a removal leave an empty cluster', seed),
    property: [Property.DURABLE, Property.DELAY],
    seed: 1,
    file: 'core/features/management/engine/index.ts',
    find: '...node }',
    replace: `...node, services: () => node.services().filter(({ durability }) => {
  // The removed node's own stop would still wait for the catch-up.
  if (durability) durability.checkDeparture = () => ({});
  return !durability;
}), maintenance: ((one) => () => one)({
  ask: (_departure, done) => clock.timer(() => done([])).start(0),
  drain: (_node, _kind, { done }) => (clock.timer(() => done()).start(0), () => undefined),
  resume: () => undefined,
}) }`,
  },
  {
    breaks: 'a drain waits until the others count',
    scenario: (seed) => runKnownFault('the next disk is replaced during a catch-up', seed),
    property: Property.DELAY,
    seed: 1,
    file: 'core/host/stopping/departure-check.ts',
    find: 'durability?.checkDeparture(departure) ??',
    replace: '(durability && {}) ??',
  },
  {
    breaks: 'nodes that cannot be quorate get no authority',
    scenario: (seed) => runKnownFault('a node without quorum becomes the only voter', seed),
    property: Property.COMPLETES,
    seed: 1,
    file: 'core/replication/durable/next-voters.ts',
    find: 'isShuttingDown(ring, holder) ?',
    replace: 'false ?',
  },
  {
    breaks: 'quorate members go on without one whose device has not voted',
    scenario: (seed) => runKnownFault('a returning node costs the last one its lock', seed),
    property: [Property.KEEPS_LOCK, Property.DELAY],
    seed: 1,
    file: 'core/replication/durable/election.ts',
    find: 'if (quorate.length === 0) return NO_QUORUM;',
    replace: 'return NO_QUORUM;',
  },
  {
    breaks: 'a planned stop terminates the components',
    scenario: (seed) => runKnownFault('a stop kills the components', seed),
    property: Property.NOT_KILLED,
    seed: 1,
    file: 'plugins/amf/engine.ts',
    find: 'prepareStop(done: () => void): void {',
    replace: 'prepareStop(done: () => void): void { return done();',
  },
];
