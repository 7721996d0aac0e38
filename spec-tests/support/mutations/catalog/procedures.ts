import type { FaultName } from '../../../system/procedures/simulated/known-faults.js';
import { Property } from '../../../system/procedures/simulated/properties.js';
import type { Mutation } from '../mutation.js';

const undone: readonly (Mutation & { readonly fault: FaultName })[] = [
  {
    id: 'procedures-stops-during-a-transfer',
    breaks: 'the last holder of a state in memory waits for its transfer',
    fault: 'a rolling restart deletes a checkpoint',
    // AMF waits for the transfer too, so the fault returns only without the whole handover.
    file: 'core/host/stopping/planned-stop.ts',
    find: 'const beganAt = this.node.clock.now();',
    replace: 'const beganAt = 0; return;',
    properties: [Property.MEMORY],
  },
  {
    id: 'procedures-counts-only-votes',
    breaks: 'a join and a removal ask who has the data',
    fault: 'a join and a removal leave an empty cluster',
    file: 'core/features/management/engine/index.ts',
    find: '        ...node,\n',
    replace: `...node, services: () => node.services().filter(({ durability }) => {
  // The removed node's own stop would still wait for the catch-up.
  if (durability) durability.checkDeparture = () => ({});
  return !durability;
}), maintenance: ((one) => () => one)({
  ask: (_departure, done) => clock.timer(() => done([])).start(0),
  drain: (_node, _kind, { done }) => (clock.timer(() => done()).start(0), () => undefined),
  resume: () => undefined,
}),`,
    properties: [Property.DURABLE, Property.DELAY],
  },
  {
    id: 'procedures-takes-a-vote-from-the-device',
    breaks: 'every listed node keeps its vote beside a quorum device',
    fault: 'a removal stops the quorum device',
    file: 'core/features/management/daemon/edits.ts',
    find: 'const keepsVote = running.quorum.device.canOperate !== undefined;',
    replace: 'const keepsVote = false;',
    properties: [Property.COMPLETES],
  },
  {
    id: 'procedures-edits-only-the-nodelist',
    breaks: 'a removal edits all that names the node',
    fault: 'a removal leaves the node in the fencing section',
    file: 'core/features/management/daemon/edits.ts',
    find: '[coreReferences, ...ofPlugins]',
    replace: 'ofPlugins',
    properties: [Property.COMPLETES],
  },
  {
    id: 'procedures-drains-during-a-catch-up',
    breaks: 'a drain waits until the others count',
    fault: 'the next disk is replaced during a catch-up',
    file: 'core/host/stopping/departure-check.ts',
    find: 'durability?.checkDeparture(departure) ??',
    replace: '(durability && {}) ??',
    properties: [Property.DELAY],
  },
  {
    id: 'procedures-stops-during-a-catch-up',
    breaks: 'a stopping node lets a running catch-up finish',
    fault: 'the only voter stops during a catch-up',
    file: 'core/host/stopping/planned-stop.ts',
    find: "if (catchUp !== '') graceEnd = clock.now() + STEP_MS;",
    replace: "if (catchUp !== '') return;",
    properties: [Property.DELAY],
  },
  {
    id: 'procedures-relies-on-a-stopping-voter',
    breaks: 'a stopping voter always hands over',
    fault: 'two voters that stop rely on each other',
    file: 'core/replication/durable/replica-departures.ts',
    find: 'return isUnanimous && ',
    replace: 'return isUnanimous && !(voters?.nodes.length > 2) && ',
    properties: [Property.COMPLETES],
  },
  {
    id: 'procedures-gives-up-the-tie-vote',
    breaks: 'a resignation that no epoch has used costs no tie vote',
    fault: 'full disks cost the tie vote',
    file: 'core/replication/durable/candidacy.ts',
    find: 'const isNeeded = plan !== undefined && dependsOn(plan.start.voters, nodeId);',
    replace: 'const isNeeded = false;',
    properties: [Property.COMPLETES],
  },
  {
    id: 'procedures-hands-over-to-a-minority',
    breaks: 'nodes that cannot be quorate get no authority',
    fault: 'a node without quorum becomes the only voter',
    file: 'core/replication/durable/next-voters.ts',
    find: 'isShuttingDown(ring, holder) ?',
    replace: 'false ?',
    properties: [Property.COMPLETES],
  },
  {
    id: 'procedures-waits-for-an-inquorate-member',
    breaks: 'quorate members go on without one whose device has not voted',
    fault: 'a returning node costs the last one its lock',
    file: 'core/replication/durable/election.ts',
    find: 'if (quorate.length === 0) return NO_QUORUM;',
    replace: 'return NO_QUORUM;',
    properties: [Property.KEEPS_LOCK, Property.DELAY],
  },
  {
    id: 'procedures-counts-drained-nodes',
    breaks: 'a drain counts drained nodes as gone',
    fault: 'two scripts both get a yes',
    file: 'core/services/maintenance/members.ts',
    find: 'drained.includes(node) || this.stopping.includes(node)',
    replace: 'false',
    properties: [Property.DELAY],
  },
  {
    id: 'procedures-kills-components',
    breaks: 'a planned stop terminates the components',
    fault: 'a stop kills the components',
    file: 'plugins/amf/engine.ts',
    find: 'prepareStop(done: () => void): void {',
    replace: 'prepareStop(done: () => void): void { return done();',
    properties: [Property.NOT_KILLED],
  },
];

/** Each causes one of the known faults of planned work. */
export const procedureMutations: readonly Mutation[] = undone.map((mutation) => ({ ...mutation, runs: 'procedures' }));
