import type { Condition, FenceState } from 'chorale/sdk/engine';
import type { Inventory } from './agents/inventory.js';
import type { FenceConfiguration } from './configuration/types.js';
import type { StartWait } from './domain/delays.js';
import type { Domain } from './domain/domain.js';
import { evidenceProblems, methodStatusOf, type MethodStatus } from './evidence/verdict.js';
import type { Case, DomainState, NodeRecord } from './domain/state.js';
import type { WatchdogStatus } from './watchdog/watchdog.js';

export interface VictimStatus {
  readonly reason: Case['reason'];
  /** `quorum`: it waits for quorum. `delay`: it waits for a delay, or for the next attempt. `fencing`: agents are running.
   * `watchdog`: it has no agents, and only its watchdog is awaited. */
  readonly stage: 'quorum' | 'delay' | 'fencing' | 'watchdog';
  /** The time until its watchdog has certainly expired. Missing while it is on the ring. */
  readonly watchdogLeftMs?: number;
  /** Missing if the delay has no end. */
  readonly waitMs?: number;
  /** The delay is a wait for the node's start, such as `startup_wait`. */
  readonly awaitsBoot?: true;
  /** @internal With `awaitsBoot`: this node has fenced it before a crash of its own, and waits without end. */
  readonly awaitsPeer?: true;
  /** @internal See `Delays.awaitsUnfreeze`. */
  readonly awaitsUnfreeze?: true;
  /** @internal See `Case`. */
  readonly wasRebooted?: true;
  readonly executor?: number;
  readonly failures: number;
  readonly lastError: string;
}

export interface FenceNodeStatus {
  readonly nodeId: number;
  readonly name: string;
  readonly state: FenceState;
  /** It is `fenced` only by startup fencing's wait for its watchdog, which a graceful stop would have disarmed. */
  readonly isPresumed?: true;
  /** It is fenced if it fails, but takes no work until every absent member is fenced and it has unfenced itself. */
  readonly isJoining?: true;
  readonly isOnRing: boolean;
  /** It is on the ring and runs the fence service. */
  readonly hasService: boolean;
  readonly methods: readonly MethodStatus[];
  /** @internal The devices of its `<unfence>` element, if it has any. */
  readonly unfenceDevices?: readonly string[];
  readonly victim?: VictimStatus;
  /** Its watchdog resets it within this time of its last contact with a quorum; 0 if it does not. */
  readonly watchdogMs: number;
  readonly lastFence?: NodeRecord['lastFence'];
  readonly lastRejoin?: NodeRecord['lastRejoin'];
}

/** @internal The times that precede a fencing. */
export interface FailoverTimes {
  /** From the start of a node's silence until its fencing begins. Missing if the delay has no end. */
  readonly silenceMs?: number;
  /** A written `post_fail_delay` that has an end. */
  readonly postFailDelayMs?: number;
  /** 0 without leases. */
  readonly leaseMs: number;
  /** The further wait of the node that yields in a race of two; 0 without one. */
  readonly raceMs: number;
}

/** The fence domain as one node sees it. It has no agent parameters, and thus no passwords. */
export interface FenceStatus {
  readonly nodeId: number;
  readonly quorate: boolean;
  /** The node that confirms victims, makes the first attempts and monitors the devices. */
  readonly master?: number;
  readonly mayStartWork: boolean;
  /** The error of this node's unfencing; empty if there is none. */
  readonly unfenceError: string;
  /** This node's fabric port is closed. */
  readonly isPortClosed?: boolean;
  /** This node's watchdog. */
  readonly watchdog: WatchdogStatus;
  readonly nodes: readonly FenceNodeStatus[];
  readonly devices: readonly { readonly name: string; readonly agent: string; readonly error: string }[];
  /** The ids of the nodes on which the original fenced, or Pacemaker's fencer, runs. */
  readonly otherFencers: { readonly fenced: readonly number[]; readonly pacemaker: readonly number[] };
  /** Errors in the configuration. */
  readonly problems: readonly string[];
  /** @internal The ways in which the quorum rule defeats fencing. */
  readonly quorumWarnings?: readonly Condition[];
  /** @internal */
  readonly times?: FailoverTimes;
}

/** @internal */
export interface StatusSources extends Pick<
  FenceStatus,
  | 'nodeId'
  | 'quorate'
  | 'mayStartWork'
  | 'unfenceError'
  | 'watchdog'
  | 'otherFencers'
  | 'quorumWarnings'
  | 'isPortClosed'
> {
  readonly times: FailoverTimes;
  readonly state: DomainState;
  readonly domain: Domain | undefined;
  readonly configuration: FenceConfiguration;
  readonly inventory: Inventory;
  waitMsOf(nodeId: number, one: Case): number | undefined;
  startWaitOf(nodeId: number, one: Case): StartWait | undefined;
  awaitsUnfreeze(nodeId: number, one: Case): boolean;
  watchdogLeftMsOf(one: Case): number | undefined;
}

/** @internal */
export function statusOf({
  state,
  domain,
  configuration,
  inventory,
  waitMsOf,
  startWaitOf,
  awaitsUnfreeze,
  watchdogLeftMsOf,
  ...own
}: StatusSources): FenceStatus {
  const { nodes, devices, problems } = configuration;
  const victimOf = (nodeId: number, one: Case, hasOnlyWatchdog: boolean): VictimStatus => {
    const waitMs = waitMsOf(nodeId, one);
    const executor = domain?.executorOf(nodeId, one);
    const watchdogLeftMs = watchdogLeftMsOf(one);
    const idle = hasOnlyWatchdog ? 'watchdog' : 'delay';
    const stage = waitMs === undefined ? 'quorum' : one.attempt === undefined ? idle : 'fencing';
    const { reason, failures, lastError, wasRebooted } = one;
    const startWait = stage === 'delay' && startWaitOf(nodeId, one);
    const wait = stage === 'delay' && waitMs! < Infinity && { waitMs: Math.round(waitMs!) };
    return {
      reason,
      stage,
      ...wait,
      ...(startWait && { awaitsBoot: true as const }),
      ...(startWait === 'peer' && { awaitsPeer: true as const }),
      ...(stage === 'delay' && awaitsUnfreeze(nodeId, one) && { awaitsUnfreeze: true as const }),
      ...(wasRebooted && { wasRebooted }),
      ...(watchdogLeftMs !== undefined && { watchdogLeftMs }),
      ...(executor && { executor }),
      failures,
      lastError,
    };
  };
  const nodeOf = (nodeId: number): FenceNodeStatus => {
    const node = nodes.find((one) => one.nodeId === nodeId);
    const { name = `${nodeId}`, methods = [], unfence = [] } = node ?? {};
    const record = state.records.get(nodeId);
    const watchdogMs = record?.watchdogMs ?? 0;
    const { isMember = true, isFenced = false } = (record?.state === 'member' && domain?.reports.of(nodeId)) || {};
    return {
      nodeId,
      name,
      state: isFenced ? 'fenced' : state.stateOf(nodeId),
      ...(!isMember && !isFenced && { isJoining: true as const }),
      ...(state.isPresumed(nodeId) && { isPresumed: true as const }),
      isOnRing: domain?.members.includes(nodeId) === true,
      hasService: domain?.nodes.has(nodeId) === true,
      methods: methods.map((method) => methodStatusOf(method, node!, inventory)),
      ...(unfence.length > 0 && { unfenceDevices: unfence.map(({ device }) => device.name) }),
      watchdogMs,
      ...(record?.case && { victim: victimOf(nodeId, record.case, watchdogMs > 0 && methods.length === 0) }),
      ...(record?.lastRejoin && { lastRejoin: record.lastRejoin }),
      ...(record?.lastFence && { lastFence: record.lastFence }),
    };
  };
  // A node that was removed from the configuration is shown for as long as it matters.
  const others = [...(domain?.members ?? []), ...state.cases.map(([nodeId]) => nodeId)];
  const nodeIds = [...new Set([...nodes.map(({ nodeId }) => nodeId), ...others])].sort((a, b) => a - b);
  // Without monitoring, nothing would end an old error.
  const errors = configuration.monitorIntervalMs > 0 ? state.deviceErrors : undefined;
  const master = domain?.executors[0];
  return {
    ...own,
    ...(master && { master }),
    nodes: nodeIds.map(nodeOf),
    devices: devices.map(({ name, agent }) => ({ name, agent, error: errors?.get(name) ?? '' })),
    problems: [...problems, ...inventory.wrongTargets(nodes), ...evidenceProblems(nodes, inventory)],
  };
}
