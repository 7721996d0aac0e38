import { mutationsOf, type Mutation } from '../mutation.js';
import { CLEARS_VICTIMS } from '../cleared-victims.js';

const ONE = ['rgmanager: no resource runs on two'];
const mutation = mutationsOf('rgmanager', 'plugins/rgmanager', 'rgmanager', ONE);
const agentMutation = mutationsOf('rgmanager', 'core/sdk/supervision/agents', 'rgmanager', ONE);
const FLAGS = ['rgmanager: a disabled or frozen'];
const PLACE = ['rgmanager: a service starts only where'];
const UPDATE = ['rgmanager: an update changes only'];
const RECOVERY = ['rgmanager: a failure is handled'];
const LEFT = ['rgmanager: nothing runs that', ...ONE];
const STANDBY = ['rgmanager: a node that does not hold'];
const END = ['rgmanager: every service runs'];

/** Bugs in the resource manager. */
export const managerMutations: readonly Mutation[] = [
  mutation(
    'does-not-wait',
    "a lost node's services wait for its fencing",
    'local/member.ts',
    "return this.dependencies.context.service?.<Fencing>('fence');",
    `const fencing = this.dependencies.context.service?.<Fencing>('fence'); ${CLEARS_VICTIMS}`,
  ),
  mutation(
    'fencing-optional',
    'only the configuration can do without fencing',
    'local/member.ts',
    '!isOnRing && this.doesWithoutFencing',
    '!isOnRing && fencing === undefined',
  ),
  mutation(
    'ignores-quorum',
    'a node that loses quorum stops its services',
    'local/member.ts',
    'if (!isLost && !isExcluded && !isLate) return;',
    'if (!isExcluded) return;',
    ['rgmanager: a node without quorum'],
  ),
  mutation(
    'failed-stop-counts',
    'a service that has failed to stop starts nowhere',
    'model/transitions.ts',
    'if (record.isForced === true) {',
    'if (record.isForced !== undefined) {',
  ),
  mutation(
    'starts-before-probes',
    'nothing starts before all nodes have probed',
    'model/placement.ts',
    'cluster.isProbing(record) ? record : record.isNew === true ? this.probed : undefined',
    'record.needsProbe === true ? record : undefined',
  ),
  mutation(
    'flags-not-saved',
    'disable and freeze survive a restart of all nodes',
    'local/flag-store.ts',
    'if (text !== this.text)',
    "if (text === '')",
    FLAGS,
  ),
  mutation(
    'frozen-starts',
    'a frozen service does not start',
    'model/scheduler.ts',
    "cluster.has(record, 'frozen') || placement.obstacle(record)",
    'placement.obstacle(record)',
    FLAGS,
  ),
  mutation(
    'leaves-domain',
    'a service stays in its restricted domain',
    'model/placement.ts',
    '?.restricted !== true ||',
    '?.restricted !== undefined ||',
    [...PLACE, ...END],
  ),
  mutation(
    'restarts-without-limit',
    'a service moves when it has used up its restarts',
    'model/transitions.ts',
    'record.restartTimes.length >= limit.count',
    'record.restartTimes.length > limit.count',
    RECOVERY,
  ),
  mutation(
    'relocates-in-place',
    'the policy "relocate" moves a service that has failed',
    'model/transitions.ts',
    "recovery === 'restart') plan.excluded.push(owner);",
    "recovery === 'restart') plan.target = owner;",
    RECOVERY,
  ),
  mutation(
    'failed-start-not-stopped',
    'a service that has failed to start is stopped before it starts elsewhere',
    'model/transitions.ts',
    'beginStop(cluster, record, `it has failed to start on ${node}: ${text}`, plan, ',
    'disown(cluster, Object.assign(record, { plan }), text, ',
  ),
  mutation(
    'outlives-dependency',
    'a service stops with its hard dependency',
    'model/scheduler.ts',
    "policy.depend?.mode === 'hard' && this.isDown(",
    "policy.depend?.mode === 'soft' && this.isDown(",
    ['rgmanager: a service stops with'],
  ),
  mutation(
    'update-from-one-node',
    'an update waits for all nodes',
    'model/updates.ts',
    'offers.every((offer)',
    'offers.some((offer)',
    UPDATE,
  ),
  mutation(
    'update-starts-early',
    'a resource stops in one service before it starts in another',
    'model/scheduler.ts',
    "update === 'startChanged' && !placement.releaseObstacle(record)",
    "update === 'startChanged'",
  ),
  mutation(
    'stop-kills-start',
    'an orderly stop waits for the running action',
    'node/operations.ts',
    "!isUrgent && action !== 'status'",
    'false',
  ),
  mutation(
    'probes-new-definition',
    'a service is probed and stopped with the definition that started it',
    'local/holdings.ts',
    'if (service !== undefined) held.set(',
    'if (service === null) held.set(',
    LEFT,
  ),
  mutation(
    'probe-ends-hold',
    'only a stop ends the hold of a start record',
    'local/probe-rules.ts',
    '|| holdings.holds(name) ||',
    '||',
  ),
  mutation(
    'orphan-runs-on',
    'a service that was removed while the daemon was down is stopped',
    'local/orphans.ts',
    '!service.destroyOnDelete ||',
    'service.destroyOnDelete ||',
    LEFT,
  ),
  mutation(
    'leftover-blocks-nothing',
    'a resource that was moved while the daemons were down stops before it starts',
    'local/leftovers.ts',
    'return this.firstIn(record) !== undefined;',
    'return false;',
  ),
  mutation(
    'standby-blocks',
    'an unclear probe without a start record blocks no other node',
    'local/probe-rules.ts',
    "(mayHaveRun && presence !== 'stopped')",
    "presence !== 'stopped'",
    STANDBY,
  ),
  mutation(
    'record-outlives-fencing',
    'fencing ends the hold of a start record',
    'local/holdings.ts',
    'this.isOverridden(name) || this.wasFenced(name)',
    'this.isOverridden(name)',
    STANDBY,
  ),
  mutation(
    'failure-outlives-boot',
    'a failed stop ends with a reboot or fencing of its node',
    'local/derived-flags.ts',
    'if (this.hasFailureEnded(cluster, record))',
    'if (false)',
    STANDBY,
  ),
  mutation(
    'presumed-fencing-counts',
    'a frozen service waits for a verified fencing of its owner',
    'local/derived-flags.ts',
    'fencing.isPresumed?.(nodeId) !== true',
    'true',
  ),
  agentMutation(
    'stop-not-confirmed',
    'a stop that reports success wrongly has failed',
    'verification.ts',
    '|| call.confirmStop === false ||',
    '|| true ||',
  ),
  agentMutation(
    'detached-start-survives',
    'an interrupted start leaves no process',
    'verification.ts',
    'if (call.outlives === true) yield { endsProcesses: true };',
    '',
  ),
];
