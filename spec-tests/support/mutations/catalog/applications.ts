import { mutationsOf, type Mutation } from '../mutation.js';

const ONE_OWNER = ['amf: work has one owner'];
const ofHandover = mutationsOf('amf', 'plugins/amf', 'handover');
const ofAgents = mutationsOf('amf', 'plugins/amf', 'agents', ['amf: a resource starts only']);

/** Bugs in the Availability Management Framework (docs/reference/ais/amf.md). */
export const applicationMutations: readonly Mutation[] = [
  {
    id: 'cut-off-node-works-on',
    breaks: 'a node that is not quorate ends what it runs, before others begin it',
    file: 'plugins/amf/node/duty.ts',
    // The lease deadline would end the programs without the gate.
    find: 'this.deadline = new LeaseDeadline(common);\n    this.gate = new QuorumGate({\n      ...common,',
    replace:
      'this.deadline = { renew() {}, end() {} };\n    this.gate = new QuorumGate({\n      ...common, quorum: { quorate: true },',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'next-owner-before-the-last-has-let-go',
    breaks: 'a step begins when all have answered to the one before',
    file: 'plugins/amf/model/group-plan.ts',
    find: 'if (!instances.every((instance) => assigned.every((unit) => isSettled(unit, instance)))) return false;',
    replace: '',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'killed-component-not-waited-for',
    breaks: 'what failed is gone before another one takes over',
    file: 'core/sdk/supervision/program-supervisor.ts',
    find: 'this.end(name, done);',
    replace: 'done(true);',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'node-begins-again-before-its-processes-are-gone',
    breaks: 'a node that ends everything tells the others when the last process is gone',
    file: 'core/sdk/supervision/quorum-gate.ts',
    find: 'this.options.killAll(() => {',
    replace: 'this.options.killAll(() => undefined);\n    queueMicrotask(() => {',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'who-was-not-quorate-begins-at-once',
    breaks: 'who is quorate again waits for the nodes that may have been meanwhile',
    file: 'plugins/amf/model/index.ts',
    find: 'if (isAwake) for',
    replace: 'if (false) for',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  {
    id: 'lost-node-not-waited-for',
    breaks: 'the work of a lost node waits for as long as that may not know it (takeoverDelay)',
    file: 'plugins/amf/model/index.ts',
    find: 'if (takeoverDelay <= waitedMs) return;',
    replace: 'if (takeoverDelay >= 0) return;',
    properties: ONE_OWNER,
    runs: 'applications',
  },
  ofAgents(
    'leftovers-ignored',
    'an SG waits for what a restarted node has not stopped',
    'engine.ts',
    '(group) => state.leftovers.blocks(group)',
    '() => false',
  ),
  ofAgents(
    'record-has-no-definition',
    'a resource is stopped with the definition that started it',
    'node/resources.ts',
    'this.hasInherited = true;',
    'this.hasInherited = true;\n    for (const name of this.records.names) this.records.remove(name);',
  ),
  ofAgents(
    'renamed-leftover-ignored',
    'a leftover of an earlier file holds the SGs with its agent',
    'node/leftover-report.ts',
    'isUnknown || agents.size > 0',
    'isUnknown',
  ),
  ofAgents(
    'holder-leaves-unfenced',
    'a node that leaves with a leftover is fenced first',
    'lost-nodes.ts',
    'waits || this.participants.has(node)',
    'this.participants.has(node)',
  ),
  ofAgents(
    'cleanup-command-skipped',
    'what a command has started counts until its cleanup has succeeded',
    'node/program-resource.ts',
    "this.evidence === 'recorded' && outlastsProcesses",
    'false && outlastsProcesses',
  ),
  ofAgents(
    'shutdown-kills-start',
    'an orderly stop waits for the running action',
    'node/handover.ts',
    'private begin(): void {',
    'private begin(): void {\n    this.dependencies.duty.gate.close();',
    ['amf: an orderly stop'],
  ),
  ofAgents(
    'failed-stop-moves-work',
    'work whose planned stop has failed stays',
    'model/calls.ts',
    'state.presence === Presence.TERMINATION_FAILED',
    'false',
  ),
  ofHandover(
    'stop-kills',
    'a planned stop switches over and terminates',
    'node/handover.ts',
    'groups.length === 0',
    'true',
    ['handover: a node releases'],
  ),
  ofHandover(
    'sponsor-stops-first',
    'dependents stop before their sponsors',
    'model/group-plan.ts',
    'hasDependents || ',
    '',
    ['handover: dependents'],
  ),
  ofHandover(
    'drain-ends-early',
    'a drain ends when the work runs elsewhere',
    'node/handover.ts',
    '< required.get(name)!',
    '< 0',
    ['handover: after a yes'],
  ),
];
