import type { Logger } from '../../base/logger.js';
import type { SystemConfig, TotemConfig } from '../config/model.js';
import { messageOf } from '../../base/errors.js';
import type { NativeAddon } from '../../platform/native.js';
import { ControlGroup, type RealTimeBudget } from './control-group.js';

export type PriorityCalls = Pick<
  NativeAddon,
  'roundRobinRange' | 'setRoundRobin' | 'setNice' | 'lowerBackgroundThreads' | 'lockMemory'
>;

type OwnGroup = Pick<ControlGroup, 'leave' | 'realTimeBudget'>;

const MIN_NICE = -20;
const MAX_NICE = 19;
/** The share of the ring's timeout for which the kernel may stop the daemon. A pause of half a lease loses it. */
const PAUSE_SHARE = 0.25;
/** The kernel's default share of runtime, and so the most that a cgroup can get. */
const RUNTIME_SHARE = 0.95;

/**
 * Sets the configured priority and locks memory, so that other load on the machine delays the token as little as possible. A step that
 * is not permitted is logged with its remedy, and the daemon runs without it.
 */
export function raisePriority(
  { system, totem }: { system: SystemConfig; totem: Pick<TotemConfig, 'hostTimeoutMs' | 'tokenMs'> },
  native: PriorityCalls,
  log: Logger,
  group: OwnGroup = new ControlGroup(),
): void {
  if (system.moveToRootCgroup === 'yes') leaveGroup(group, log);
  const maxPauseMs = PAUSE_SHARE * (totem.hostTimeoutMs || totem.tokenMs);
  const isRealTime =
    system.schedRr && setRoundRobin(system.moveToRootCgroup === 'auto', maxPauseMs, native, log, group);
  if (system.schedRr) {
    if (!isRealTime) setNice(MIN_NICE, native, log);
  } else if (system.priority !== undefined) {
    setNice(niceValue(system.priority), native, log);
  }
  if (system.schedRr || system.priority !== undefined) lowerBackgroundThreads(native, log);
  lockMemory(native, log);
}

/** At the ring's priority, V8's compiler and the plugins' work in libuv's pool would keep the ring and its clients from the CPUs. */
function lowerBackgroundThreads(native: PriorityCalls, log: Logger): void {
  try {
    native.lowerBackgroundThreads();
  } catch (error) {
    log.log('info', `The background threads of Node.js keep the daemon's priority: ${messageOf(error)}`);
  }
}

function setRoundRobin(
  mayLeave: boolean,
  maxPauseMs: number,
  native: PriorityCalls,
  log: Logger,
  group: OwnGroup,
): boolean {
  const budget = group.realTimeBudget;
  const pauseMs = budget === undefined || budget.runtimeUs === 0 ? 0 : (budget.periodUs - budget.runtimeUs) / 1000;
  if (pauseMs > maxPauseMs) {
    log.log(
      'warning',
      `Running without real-time priority, because the budget of its control group would stop a busy daemon for up to ${pauseMs} ms: ` +
        budgetRemedy(budget!),
    );
    return false;
  }
  const { max } = native.roundRobinRange();
  try {
    native.setRoundRobin(max);
    log.log('info', `Running with real-time priority (SCHED_RR ${max})`);
    return true;
  } catch (error) {
    if (mayLeave) {
      // A cgroup without real-time runtime refuses SCHED_RR even to root.
      leaveGroup(group, log);
      return setRoundRobin(false, maxPauseMs, native, log, group);
    }
    log.log(
      'warning',
      `Could not set SCHED_RR at priority ${max}: ${messageOf(error)}. A busy machine can delay the token past its timeout: ` +
        `${remedy(group)}; or set "system { sched_rr: no }" to do without`,
    );
    return false;
  }
}

function setNice(value: number, native: PriorityCalls, log: Logger): void {
  try {
    native.setNice(value);
    log.log('info', `Running with nice value ${value}`);
  } catch (error) {
    log.log(
      'warning',
      `Could not set nice value ${value}: ${messageOf(error)}. Run as root, or with CAP_SYS_NICE or LimitNICE=-20, ` +
        'or remove "priority" from the system section',
    );
  }
}

function niceValue(priority: number | 'min' | 'max'): number {
  if (priority === 'max') return MIN_NICE;
  if (priority === 'min') return MAX_NICE;
  return Math.min(MAX_NICE, Math.max(MIN_NICE, priority));
}

function lockMemory(native: PriorityCalls, log: Logger): void {
  try {
    native.lockMemory();
    log.log('debug', 'Program, C heap and frame memory are locked in memory');
  } catch (error) {
    log.log(
      'warning',
      `Could not lock memory: ${messageOf(error)}. A page fault can delay the token: run as root, or with ` +
        'CAP_IPC_LOCK or LimitMEMLOCK=infinity',
    );
  }
}

function budgetRemedy({ file, periodUs }: RealTimeBudget): string {
  return `raise ${file} (for example ${Math.round(RUNTIME_SHARE * periodUs)})`;
}

function remedy({ realTimeBudget }: OwnGroup): string {
  return realTimeBudget?.runtimeUs !== 0
    ? 'run as root, or with CAP_SYS_NICE or LimitRTPRIO=99'
    : `the control group of this process has no real-time runtime, ${budgetRemedy(realTimeBudget)}, ` +
        'or allow "system { move_to_root_cgroup: auto }" and run as root';
}

function leaveGroup(group: OwnGroup, log: Logger): void {
  try {
    group.leave();
    log.log('info', 'Moved to the root control group');
  } catch (error) {
    log.log('debug', `Could not move to the root control group: ${messageOf(error)}`);
  }
}
