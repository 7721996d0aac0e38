import { mutationsOf, type Mutation } from '../mutation.js';
import { RULES } from '../../../system/workloads/supervision-rules.js';

const ofAmf = mutationsOf('stack', 'plugins/amf', 'stacks');
const ofCore = mutationsOf('supervision', 'core/sdk/supervision', 'stacks');
const ofManager = mutationsOf('recovery', 'plugins/rgmanager', 'service-recovery');
const ofPolicy = mutationsOf('policy', 'core/sdk/supervision', 'policy');
const ofPolicyUser = mutationsOf('policy', 'plugins', 'policy');

/** Bugs in the rules that AMF and the resource manager have in common (docs/reference/failover/applications.md). */
export const supervisionMutations: readonly Mutation[] = [
  ofAmf(
    'added-not-probed',
    'a loaded resource is probed on all nodes',
    'reconfiguration.ts',
    'if (outlastsProcesses) state.unclean = true;',
    'void [state, outlastsProcesses];',
    [RULES.probe],
  ),
  ofAmf(
    'probe-not-awaited',
    'a running SG waits for the probes of a changed one',
    'model/group-plan.ts',
    'group.units.some(isBeingProbed)',
    'false',
    [RULES.probe],
  ),
  ofAmf('drained-not-probed', 'a drained node probes too', 'node/duty.ts', 'this.resources.suspect(added, []);', '', [
    RULES.probe,
  ]),
  ofAmf(
    'rename-not-awaited',
    'a new SU waits for those that end',
    'reconfiguration.ts',
    'isChanged || group !== name',
    'false',
    [RULES.probe],
  ),
  ofAmf(
    'levels-stop-together',
    'a stop waits for those of higher levels',
    'node/supervisor.ts',
    '&& awaitsStopsAbove(component)',
    '&& false',
    [RULES.order],
  ),
  ofAmf(
    'failure-spares-higher-levels',
    'a failed resource stops those above it',
    'model/stop-order.ts',
    '!unit.hasLevels || isAware',
    'true',
    [RULES.order],
  ),
  ofCore(
    'advice-ignored',
    'an agent gets its advised timeouts',
    'agents/advice.ts',
    'advised || DEFAULT_TIMEOUT_MS',
    'DEFAULT_TIMEOUT_MS',
    [RULES.timeouts],
  ),
  ofCore('pauses-constant', 'the pauses grow', 'recovery.ts', '2 ** retries', '1', [RULES.retry]),
  ofAmf('never-retried', 'a failed SU is tried again', 'model/error-recovery.ts', 'this.pauseBeforeRetry(unit);', ';', [
    RULES.retry,
  ]),
  ofAmf(
    'failed-stop-not-fenced',
    'a failed stop is fenced',
    'stop-failures.ts',
    'components.find(hasFailedToStop)',
    'undefined',
    [RULES.fencing],
  ),
  ofAmf(
    'fenced-unasked',
    'only an SG that asks for it has a node fenced',
    'stop-failures.ts',
    'asksForFencing(unit) && components',
    'components',
    [RULES.fencing],
  ),
  ofAmf(
    'stuck-counts-as-running',
    'a component that has failed to stop does no work',
    'model/work-state.ts',
    'unit.component(name).isRunning',
    'true',
    [RULES.warning],
  ),
  ofAmf('error-forgotten', 'the warning has the last error', 'model/index.ts', 'noteError(component, cause);', ';', [
    RULES.warning,
  ]),
  ofManager(
    'never-retried',
    'a service that no node could start is tried again',
    'engine.ts',
    'this.retries.update();',
    '',
    [RULES.retry],
  ),
  ofManager('failed-stop-not-fenced', 'a failed stop is fenced', 'engine.ts', 'failures.set(nodeId, name);', ';', [
    RULES.fencing,
  ]),
  ofManager(
    'given-up-unreported',
    'a service that is given up is still wanted',
    'status.ts',
    "record.held !== 'stopped';",
    'record.held === undefined;',
    [RULES.warning],
  ),
  ofPolicy(
    'carrier-ignored',
    'a lost carrier moves the address',
    'carrier.ts',
    'count >= CHECKS_BEFORE_MOVE',
    'false',
    [RULES.carrier],
  ),
  ofPolicy(
    'carrier-moves-at-once',
    'a restart of the switch moves nothing',
    'carrier.ts',
    'CHECKS_BEFORE_MOVE = 4',
    'CHECKS_BEFORE_MOVE = 1',
    [RULES.carrier],
  ),
  ofPolicy('never-moves', 'the third failure moves the work', 'faults.ts', 'count >= MOVING_FAILURE', 'false', [
    RULES.moves,
  ]),
  ofPolicy(
    'two-nodes-take-turns',
    'a node that was given up comes last',
    'faults.ts',
    '? fault.sequence : 0',
    '? 0 : 0',
    [RULES.moves],
  ),
  ofPolicyUser(
    'neighbour-stopped',
    'a failover does not count against the node',
    'amf/model/error-recovery.ts',
    'const isAsked = asksForEscalation(node.configuration);',
    'const isAsked = true;',
    [RULES.isolation],
  ),
  ofPolicyUser(
    'standby-trusted',
    'no failure relies on a broken standby',
    'amf/readiness.ts',
    "isDoubtful && departure.kind === 'failure'",
    'false',
    [RULES.reported],
  ),
  ofPolicyUser(
    'drain-awaits-retries',
    'a drain tries each node once',
    'amf/node/handover.ts',
    'this.failed.add(name);',
    ';',
    [RULES.drain],
  ),
  ofPolicyUser(
    'frozen-checked',
    'a frozen resource is not checked',
    'amf/node/agent-resource.ts',
    'this.isFrozen = isFrozen;',
    '',
    [RULES.freeze],
  ),
  ofPolicy(
    'history-not-shared',
    'a node learns the events that it has missed',
    'history.ts',
    'senders.size < 2',
    'true',
    [RULES.history],
  ),
  ofPolicyUser(
    'fencing-unlimited',
    'fencing keeps quorum',
    'fence/engine.ts',
    'this.obstacleToRequest(nodeId) !== undefined',
    'false',
    [RULES.budget],
  ),
];
