import { CAPABILITIES, CATEGORIES, MODELS, RECOVERIES, UNLIMITED } from './types.js';

/** The type of a value. `words`: a command line. `pairs`: `NAME=value`. */
export type Kind = 'text' | 'milliseconds' | 'count' | 'flag' | 'words' | 'list' | 'pairs' | readonly string[];

/** A setting of an entity class: its name in the plain format, its name in openais's amf.conf, and its default. */
export interface Directive {
  readonly key: string;
  readonly amf?: string;
  readonly kind: Kind;
  readonly initial: unknown;
  /** Required in openais's format. */
  readonly required?: true;
  /** Alternative spellings of values. */
  readonly synonyms?: Readonly<Record<string, string>>;
  /** The description in the schema. */
  readonly text: string;
}

/** A class of named entities, with its settings and child classes. */
export interface EntityClass {
  /** The section name, such as `component`. The plain format uses the plural. */
  readonly name: string;
  readonly plural: string;
  readonly amf: string;
  readonly directives: readonly Directive[];
  readonly children: readonly EntityClass[];
}

const row = (
  key: string,
  amf: string | undefined,
  kind: Kind,
  initial: unknown,
  text: string,
  more: Partial<Directive> = {},
): Directive => ({ key, ...(amf !== undefined && { amf }), kind, initial, text, ...more });
const must = { required: true } as const;

const PATH = row('path', 'clccli_path', 'text', '', 'directory of commands that do not begin with a slash');

const HEALTH_CHECK: EntityClass = {
  name: 'healthCheck',
  plural: 'healthChecks',
  amf: 'safHealthcheckKey',
  directives: [
    row('period', 'saAmfHealthcheckPeriod', 'milliseconds', 10_000, 'time from one check to the next'),
    row('maxDuration', 'saAmfHealthcheckMaxDuration', 'milliseconds', 5000, 'timeout for the response'),
  ],
  children: [],
};

const COMPONENT: EntityClass = {
  name: 'component',
  plural: 'components',
  amf: 'safComp',
  directives: [
    row(
      'category',
      'saAmfCompCategory',
      CATEGORIES,
      'local',
      'sa_aware: it uses chorale/amf or libSaAmf; local: it need not',
      must,
    ),
    row(
      'capability',
      'saAmfCompCapability',
      CAPABILITIES,
      'x_active_or_y_standby',
      'HA states that it can hold at the same time',
      {
        ...must,
        synonyms: { one_active: '1_active', x_active_and_y_standbys: 'x_active_and_y_standby' },
      },
    ),
    row('maxActive', 'saAmfCompNumMaxActiveCsi', 'count', UNLIMITED, 'maximum number of active CSIs', must),
    row('maxStandby', 'saAmfCompNumMaxStandbyCsi', 'count', UNLIMITED, 'maximum number of standby CSIs', must),
    row('types', 'saAmfCompCsTypes', 'list', [], 'supported CS types; defaults to its own name'),
    row('recovery', 'saAmfCompRecoveryOnError', RECOVERIES, 'component_restart', 'recovery after an error', {
      ...must,
      synonyms: { no_recomondation: 'no_recommendation' },
    }),
    row('disableRestart', 'saAmfCompDisableRestart', 'flag', false, 'fail over instead of restarting it'),
    row('level', 'saAmfCompInstantiationLevel', 'count', 0, 'components of a lower level are started first'),
    row('command', undefined, 'words', [], 'foreground program that is the component'),
    row('instantiate', 'saAmfCompInstantiateCmd', 'words', [], 'command that starts it'),
    row('terminate', 'saAmfCompTerminateCmd', 'words', [], 'command that stops it; SIGTERM without one'),
    row('cleanup', 'saAmfCompCleanupCmd', 'words', [], 'command that cleans up after its processes have been killed'),
    row('agent', undefined, 'text', '', 'instead of commands: ocf:PROVIDER:TYPE, systemd:UNIT or lsb:SCRIPT'),
    row('parameters', undefined, 'pairs', {}, 'parameters of its OCF agent'),
    row(
      'monitorInterval',
      undefined,
      'milliseconds',
      undefined,
      "time between its agent's status checks, by default 10 s; 0: none",
    ),
    row('monitorTimeout', undefined, 'milliseconds', undefined, 'timeout of a status check'),
    row('environment', 'saAmfCompCmdEnv', 'pairs', {}, 'environment variables of its commands'),
    row(
      'directory',
      undefined,
      'text',
      '',
      "working directory of its commands, relative to the directory of the node's configuration",
    ),
    row('user', undefined, 'text', '', 'account that runs its commands: user or user:group, as names or numbers'),
    row('openFiles', undefined, 'count', 0, 'limit on open files; 0: the same as the daemon'),
    row(
      'commandTimeout',
      'saAmfCompDefaultClcCliTimeout',
      'milliseconds',
      10_000,
      'default timeout of commands; without it, an agent gets the timeouts that it advises',
      must,
    ),
    row(
      'callbackTimeout',
      'saAmfCompDefaultCallbackTimeOut',
      'milliseconds',
      10_000,
      'default timeout of callbacks',
      must,
    ),
    row('instantiateTimeout', 'saAmfCompInstantiateTimeout', 'milliseconds', undefined, 'timeout of instantiation'),
    row('terminateTimeout', 'saAmfCompTerminateTimeout', 'milliseconds', undefined, 'timeout of termination'),
    row('cleanupTimeout', 'saAmfCompCleanupTimeout', 'milliseconds', undefined, 'timeout of cleanup'),
    row(
      'terminateCallbackTimeout',
      'saAmfCompTerminateCallbackTimeout',
      'milliseconds',
      undefined,
      'timeout of the response to Terminate',
    ),
    row('setTimeout', 'saAmfCompCSISetCallbackTimeout', 'milliseconds', undefined, 'timeout of the response to CSISet'),
    row(
      'removeTimeout',
      'saAmfCompCSIRmvCallbackTimeout',
      'milliseconds',
      undefined,
      'timeout of the response to CSIRemove',
    ),
    row('quiescingTimeout', 'saAmfCompQuiescingCompleteTimeout', 'milliseconds', undefined, 'timeout of quiescing'),
    row('attempts', 'saAmfCompNumMaxInstantiateWithoutDelay', 'count', 2, 'start attempts without a delay'),
    row(
      'delayedAttempts',
      'saAmfCompNumMaxInstantiateWithDelay',
      'count',
      0,
      'further attempts, with a delay before each',
    ),
    row(
      'attemptDelay',
      'saAmfCompDelayBetweenInstantiateAttempts',
      'milliseconds',
      1000,
      'delay before each delayed attempt',
    ),
    row(
      'proxyWork',
      'saAmfCompProxyCsi',
      'text',
      '',
      'for a proxied component: the short or full name of the CSI of its proxy',
    ),
    PATH,
  ],
  children: [HEALTH_CHECK],
};

const UNIT: EntityClass = {
  name: 'unit',
  plural: 'units',
  amf: 'safSu',
  directives: [
    row('node', 'saAmfSUHostedByNode', 'text', '', 'node that hosts the SU', must),
    row('rank', 'saAmfSURank', 'count', 0, '1 is the best; without one the order counts'),
    row('failover', 'saAmfSUFailover', 'flag', false, 'when one component fails over, the whole SU does'),
    row('components', 'saAmfSUNumComponents', 'count', UNLIMITED, 'how many components it has', must),
    row('external', 'saAmfSUIsExternal', 'flag', false, 'it is outside of the cluster'),
    PATH,
  ],
  children: [COMPONENT],
};

const GROUP: EntityClass = {
  name: 'group',
  plural: 'groups',
  amf: 'safSg',
  directives: [
    row('model', 'saAmfSGRedundancyModel', MODELS, '2n', 'redundancy model', must),
    row('active', 'saAmfSGNumPrefActiveSUs', 'count', 1, 'preferred number of active SUs (nplusm)'),
    row('standby', 'saAmfSGNumPrefStandbySUs', 'count', 1, 'preferred number of standby SUs (nplusm)'),
    row(
      'inService',
      'saAmfSGNumPrefInserviceSUs',
      'count',
      UNLIMITED,
      'number of SUs that are started, best rank first',
    ),
    row(
      'assigned',
      'saAmfSGNumPrefAssignedSUs',
      'count',
      UNLIMITED,
      'number of SUs with assignments (nway, nwayactive)',
    ),
    row('maxActive', 'saAmfSGMaxActiveSIsperSUs', 'count', UNLIMITED, 'maximum number of active SIs per SU'),
    row('maxStandby', 'saAmfSGMaxStandbySIsperSUs', 'count', UNLIMITED, 'maximum number of standby SIs per SU'),
    row('restartMax', 'saAmfSGCompRestartMax', 'count', 2, 'restarts of components before their SU is restarted', must),
    row(
      'restartProbation',
      'saAmfSGCompRestartProb',
      'milliseconds',
      60_000,
      'period in which those restarts are counted',
      must,
    ),
    row('unitRestartMax', 'saAmfSGSuRestartMax', 'count', 1, 'restarts of an SU before it fails over', must),
    row(
      'unitRestartProbation',
      'saAmfSGSuRestartProb',
      'milliseconds',
      300_000,
      'period in which those restarts are counted',
      must,
    ),
    row('autoAdjust', 'saAmfSGAutoAdjust', 'flag', false, 'SIs move back to the best-ranked SUs'),
    row(
      'adjustProbation',
      'saAmfSGAutoAdjustProb',
      'milliseconds',
      10_000,
      'time that those SUs must be in service first',
      must,
    ),
    row('autoRepair', 'saAmfSGAutoRepair', 'flag', true, 'failed SUs are started again'),
    row('retry', undefined, 'flag', false, 'a start or stop that has failed for good is retried with growing pauses'),
    row('fenceOnStopFailure', undefined, 'flag', false, 'a node that cannot stop a component is fenced'),
    row(
      'fencing',
      undefined,
      'flag',
      true,
      'resources of agents move from a lost node only when it is known to be off',
    ),
    row('apartFrom', undefined, 'list', undefined, 'applications that it never shares a node with, and gives way to'),
    PATH,
  ],
  children: [UNIT],
};

const INSTANCE: EntityClass = {
  name: 'instance',
  plural: 'instances',
  amf: 'safSi',
  directives: [
    row('group', 'saAmfSIProtectedbySG', 'text', '', 'SG that protects the SI; required if there are several'),
    row('rank', 'saAmfSIRank', 'count', 0, '1 is the most important, 0 the least'),
    row('active', 'saAmfSIPrefActiveAssignments', 'count', 1, 'number of active SUs (nwayactive)'),
    row('standby', 'saAmfSIPrefStandbyAssignments', 'count', 1, 'number of standby SUs (nway)'),
    row('works', 'saAmfSINumCSIs', 'count', UNLIMITED, 'number of CSIs', must),
  ],
  children: [
    {
      name: 'preferred',
      plural: 'preferred',
      amf: 'safRankedSu',
      directives: [row('rank', 'saAmfRank', 'count', 0, '1: the most preferred SU')],
      children: [],
    },
    {
      name: 'dependency',
      plural: 'dependencies',
      amf: 'safDepend',
      directives: [
        row(
          'tolerance',
          'saAmfToleranceTime',
          'milliseconds',
          0,
          'time that the SI stays assigned without this dependency',
        ),
      ],
      children: [],
    },
    {
      name: 'work',
      plural: 'work',
      amf: 'safCsi',
      directives: [
        row('type', 'saAmfCSTypeName', 'text', '', 'CS type; defaults to its own name', must),
        row('dependencies', 'saAmfCsiDependencies', 'list', [], 'CSIs that are assigned first'),
      ],
      children: [
        {
          name: 'attribute',
          plural: 'attributes',
          amf: 'safCSIAttr',
          directives: [row('values', undefined, 'list', [], 'values passed to the component')],
          children: [],
        },
      ],
    },
  ],
};

const APPLICATION: EntityClass = {
  name: 'application',
  plural: 'applications',
  amf: 'safApp',
  directives: [PATH],
  children: [
    GROUP,
    INSTANCE,
    {
      name: 'type',
      plural: 'types',
      amf: 'safCSType',
      directives: [row('attributes', 'safAmfCSAttrName', 'list', [], 'names of its attributes')],
      children: [],
    },
  ],
};

const NODE: EntityClass = {
  name: 'node',
  plural: 'nodes',
  amf: 'safAmfNode',
  directives: [
    row('host', 'saAmfNodeClmNode', 'text', '', 'name of the cluster node; defaults to its own name', must),
    row(
      'failoverProbation',
      'saAmfNodeSuFailOverProb',
      'milliseconds',
      600_000,
      'period in which failovers are counted',
      must,
    ),
    row('failoverMax', 'saAmfNodeSuFailoverMax', 'count', 2, 'SU failovers before the whole node fails over', must),
    row('autoRepair', 'saAmfNodeAutoRepair', 'flag', true, 'a node that failed over is used again'),
    row(
      'rebootOnTerminationFailure',
      'saAmfNodeRebootOnTerminationFailure',
      'flag',
      false,
      'reboot the node when a component cannot be terminated',
    ),
    row(
      'rebootOnInstantiationFailure',
      'saAmfNodeRebootOnInstantiationFailure',
      'flag',
      false,
      'reboot the node when a component cannot be instantiated',
    ),
  ],
  children: [],
};

/** The root of the directive table, from which the readers, the schema and the defaults are derived. */
export const CLUSTER: EntityClass = {
  name: 'cluster',
  plural: 'clusters',
  amf: 'safAmfCluster',
  directives: [
    row(
      'startupTimeout',
      'saAmfClusterStartupTimeout',
      'milliseconds',
      10_000,
      'time to wait for missing nodes at startup',
      must,
    ),
    row(
      'takeoverDelay',
      undefined,
      'milliseconds',
      0,
      'delay before the SIs of a lost node fail over, so that it can stop them first; with agents the default is their longest cleanupTimeout, written or advised',
    ),
    row('clmCluster', 'saAmfClusterClmCluster', 'text', '', 'without effect'),
  ],
  children: [NODE, APPLICATION],
};

/** The suffix of the openais setting that holds a command's arguments. */
export const ARGUMENTS = 'Argv';
