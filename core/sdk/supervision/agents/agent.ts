/** The directory of Debian's resource-agents. */
export const OCF_ROOT = '/usr/lib/ocf';

/** The program or unit that controls a resource. */
export type ResourceAgent =
  /** An OCF agent. `root` is its OCF_ROOT. */
  | { readonly kind: 'ocf'; readonly path: string; readonly root: string }
  /** An init script. It gets `status` for `monitor`, and its exit codes are translated. */
  | { readonly kind: 'lsb'; readonly path: string }
  | { readonly kind: 'systemd'; readonly unit: string };

/** The exit codes of OCF agents. Those of init scripts and the states of systemd units are translated to them. */
export const OcfCode = {
  Success: 0,
  Error: 1,
  InvalidArgument: 2,
  Unimplemented: 3,
  NoPermission: 4,
  NotInstalled: 5,
  NotConfigured: 6,
  NotRunning: 7,
  Promoted: 8,
  FailedPromoted: 9,
  Degraded: 190,
  DegradedPromoted: 191,
} as const;

const CODE_NAMES: Readonly<Record<number, string>> = {
  0: 'success',
  1: 'error',
  2: 'invalid argument',
  3: 'not implemented',
  4: 'insufficient privileges',
  5: 'not installed',
  6: 'not configured',
  7: 'not running',
  8: 'promoted',
  9: 'failed while promoted',
  190: 'degraded',
  191: 'degraded while promoted',
};

/** An exit code with its meaning: `7 (not running)`. */
export function ocfCodeText(code: number): string {
  return code in CODE_NAMES ? `${code} (${CODE_NAMES[code]})` : `${code}`;
}

export interface ResourceAction {
  readonly agent: ResourceAgent;
  /** The resource's name: OCF_RESOURCE_INSTANCE, and the name of its processes for `Processes.end`. */
  readonly instance: string;
  /** `start`, `stop`, `monitor`, or another action of the agent. A systemd unit has these three and `reload`. */
  readonly action: string;
  /** @internal The OCF agent is of the Red Hat cluster suite. It gets `status` for `monitor`, and its exit codes are translated. */
  readonly dialect?: 'cluster-suite';
  /** Arguments after the action. */
  readonly arguments?: readonly string[];
  /** Passed as OCF_RESKEY_name. The values of passwords and other credentials are masked in the output. */
  readonly parameters?: Readonly<Record<string, string>>;
  /** More variables. They override the runner's own. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The agent is told this time, and is killed after it. */
  readonly timeoutMs: number;
  /** False: the agent is told the timeout, but may take longer. */
  readonly enforceTimeout?: boolean;
  /** Of a recurring `monitor`. Without it, agents take `monitor` for a probe, in which a missing program means "not running". */
  readonly intervalMs?: number;
  /** OCF_CHECK_LEVEL. */
  readonly depth?: number;
  /** Processes that the agent leaves behind survive the daemon; an unfinished action does not. Missing: they are killed when it ends or its lease expires. */
  readonly outlives?: boolean;
  /** False: `monitor` is not asked to confirm this `stop`, which may leave the resource running on purpose. */
  readonly confirmStop?: boolean;
  /** With `outlives`: the processes that remain after this `stop` keep running. Otherwise they are ended, unless `confirmStop` is false. */
  readonly keepsProcesses?: boolean;
  /** Gets each line of the output, for a log. */
  readonly onLine?: (line: string) => void;
}

export interface ActionResult {
  /** An `OcfCode`, or another exit code of the agent. A missing agent gives `NotInstalled`, a timeout or a signal `Error`. */
  readonly code: number;
  /** Of a resource that does not work: a part of it was `found` on this node, or is `possible`. `resourceStateOf` reads it. */
  readonly remains?: 'found' | 'possible';
  /** @internal A script has said that its resource runs, but is not known ever to say anything else. */
  readonly isUnproven?: boolean;
  readonly hasTimedOut: boolean;
  /** @internal The agent's program could not be started. */
  readonly cannotRun?: true;
  /** Standard output and error, without credentials; at most 256 KiB. */
  readonly output: string;
  /** For a log or a warning: `nginx start exited with code 1 (error): the agent's reason`. */
  readonly text: string;
  /** The main process of an active systemd unit, for `Processes.watch`. */
  readonly pid?: number;
}

const FILE_NAME = /^\w[\w.+-]*$/;
const UNIT_NAME = /^\w[\w:.@\\-]{0,254}$/;

/** Parses `ocf:PROVIDER:TYPE`, `lsb:NAME` or `systemd:UNIT`. Throws an Error that shows these forms. */
export function parseResourceAgent(text: string, root = OCF_ROOT): ResourceAgent {
  const [kind, ...names] = text.split(':');
  const areFiles = names.every((name) => FILE_NAME.test(name));
  if (kind === 'ocf' && names.length === 2 && areFiles)
    return { kind, path: `${root}/resource.d/${names.join('/')}`, root };
  if (kind === 'lsb' && names.length === 1 && areFiles) return { kind, path: `/etc/init.d/${names[0]}` };
  if (kind === 'systemd' && UNIT_NAME.test(names.join(':'))) return { kind, unit: names.join(':') };
  throw new Error(
    `"${text}" is not a resource agent: write ocf:PROVIDER:TYPE (such as ocf:heartbeat:IPaddr2), systemd:UNIT or lsb:SCRIPT`,
  );
}

/** The name by which an OCF agent knows the action. */
export function actionNameOf({ action, dialect }: ResourceAction): string {
  return dialect === 'cluster-suite' && action === 'monitor' ? 'status' : action;
}

/** The agent's file name, or the unit's name. */
export function agentName(agent: ResourceAgent): string {
  return agent.kind === 'systemd' ? agent.unit : agent.path.slice(agent.path.lastIndexOf('/') + 1);
}
