import type { Mutation } from '../mutation.js';

/** @param rule the beginning of a title in spec-tests/plugins/rgmanager/tree/stop-rules.ts */
function mutation(id: string, module: string, find: string, replace: string, rule: string): Mutation {
  const file = `core/sdk/supervision/agents/${module}.ts`;
  return { id: `agent-${id}`, breaks: rule, file, find, replace, properties: [`tree: ${rule}`], runs: 'trees' };
}

/** Bugs in the verification of stops (docs/reference/resources.md). */
export const agentMutations: readonly Mutation[] = [
  mutation('degraded-fails', 'results', "[OcfCode.Degraded, 'degraded'],", '', 'exit codes have one meaning'),
  mutation(
    'start-survives',
    'verification',
    'if (call.outlives === true) yield { endsProcesses: true };',
    '',
    'the processes of an unsuccessful start',
  ),
  mutation('suite-codes-unread', 'scripts', '? fromSuiteStatus', '? undefined', "the cluster suite's agents"),
  mutation('unconfirmed', 'verification', '= asksAgent ?', '= false ?', 'a stop counts when'),
  mutation(
    'history-lost',
    'check-history',
    "call.action !== 'start' || this.isSaved",
    'true',
    'the next daemon confirms',
  ),
  mutation(
    'any-check-confirms',
    'check-history',
    'get(keyOf(call))',
    "get(keyOf(call)) ?? 'succeeded'",
    'a check that always succeeds',
  ),
  mutation('failed-inspection-passes', 'verification', 'exitCode === 0 ||', 'true ||', 'the kernel overrules'),
  mutation('probe-uninspected', 'verification', '? probe(call, lastCheck)', '? stepsOf(call)', 'the kernel overrules'),
  mutation('cgroup-ignored', 'unit-state', "properties.ControlGroup !== ''", 'false', 'a unit has stopped when'),
  mutation(
    'execstop-ignored',
    'unit-state',
    'if (hasFailedToStop(properties))',
    'if (false)',
    'a unit without processes',
  ),
  mutation('parts-unchecked', 'systemd', '!mayBeIdle(one)', 'false', 'a unit needs the parts'),
  mutation('parts-unordered', 'shutdown-order', 'left.findIndex(mayStop)', '0', 'at a shutdown, units stop'),
  mutation('restart-fails', 'systemd', 'intervalMs ? timeoutMs / 2 : 0', '0', 'a check waits while'),
  mutation(
    'workers-remain',
    'verification',
    'call.keepsProcesses !== true',
    'false',
    'the processes of a successful start',
  ),
  mutation(
    'error-confirms',
    'verification',
    "if (lastCheck === 'failed')",
    "if (lastCheck !== 'stopped')",
    'a check that breaks',
  ),
];
