import type { Clock } from 'chorale/sdk/engine';
import type { ConfiguredNode, DeviceUse, Method } from '../configuration/types.js';
import type { AgentResult, AgentWork } from './agents.js';
import { delayMsOf, isVouched, switchesOff } from './arguments.js';
import { OPENING_ACTIONS, isFabric, methodActionOf } from './fabric.js';
import type { Inventory } from './inventory.js';
import { actionFor, hasStatus } from './metadata.js';
import { portStateOf } from './output.js';
import { addressOf } from './plugs.js';

/** A daemon that stops waits for this answer. */
const STATUS_TIMEOUT_MS = 20_000;

/** The part of a method that switches a machine off, and on again. A line with `reboot` is in both lists. */
export interface PowerCycle {
  readonly off: readonly DeviceUse[];
  readonly on: readonly DeviceUse[];
  /** The number of `off` lines that have succeeded. */
  offCount: number;
  /** The machine may have booted since, so `offCount` no longer shows that it is off. */
  hasPowerAgain?: true;
}

export const hasCutPower = ({ off, offCount }: PowerCycle): boolean => offCount === off.length;

/** Undefined if the method leaves the machine off, or does not switch its power. */
export function powerCycleOf({ uses }: Method, node: ConfiguredNode, inventory: Inventory): PowerCycle | undefined {
  const switching = uses.filter(({ device }) => inventory.knownMetadata(device)?.kind !== 'heuristic');
  const on = switching.filter((use) => {
    const metadata = inventory.knownMetadata(use.device);
    const wanted = methodActionOf(use, node, metadata);
    const action = (wanted !== undefined && actionFor(wanted, metadata)) || '';
    return OPENING_ACTIONS.includes(action) && metadata?.targetActions.includes(action) !== true;
  });
  const isPower = (use: DeviceUse): boolean =>
    on.some(({ device }) => device === use.device) || !isFabric(use, node, inventory.knownMetadata(use.device));
  const off = switching.slice(0, switching.indexOf(on.at(-1)!) + 1).filter((use) => switchesOff(use) && isPower(use));
  return off.length === 0 ? undefined : { off, on, offCount: 0 };
}

/** The method cuts the power for good. An agent without `status`, such as fence_kdump, may switch nothing and does not count. */
export function leavesPowerOff(method: Method, node: ConfiguredNode, inventory: Inventory): boolean {
  const cutsPower = (use: DeviceUse): boolean => {
    const metadata = inventory.knownMetadata(use.device);
    return switchesOff(use) && hasStatus(metadata) && metadata?.kind !== 'heuristic' && !isFabric(use, node, metadata);
  };
  return method.uses.some(cutsPower) && powerCycleOf(method, node, inventory) === undefined;
}

/** The cycle has several `off` lines before its `on` lines, so it can end with only some of them off. */
export function hasSeveralSupplies({ off, on }: PowerCycle): boolean {
  return off.filter((use) => !on.includes(use)).length > 1;
}

/** Tells the executor whether it may kill an attempt's agent, and the attempt whether it may go on. */
export class AttemptProgress {
  /** The attempt must end with its present power cycle. */
  isEnding = false;
  /** The present method still asks its devices, or waits for its turn or for a busy device. It has switched nothing. */
  isPreparing = true;
  /** An earlier attempt against this victim has failed. */
  followsFailure = false;
  /** The cycles that have begun, and are not known to have switched all supplies on. */
  readonly unfinished = new Set<PowerCycle>();
  /** The errors of `on` lines in a method that has succeeded. */
  readonly powerOnErrors: string[] = [];
  private switchesAt = Infinity;

  /** `began` is called when the first agent of the first cycle starts, with its `delay`. */
  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private began?: (delayMs: number) => void,
  ) {}

  /** The machine may be off, and the running agent or a later one would switch it on. */
  get isCycling(): boolean {
    return this.clock.now() >= this.switchesAt;
  }

  /** An agent of the cycle starts. It switches nothing during its `delay`. */
  switching(cycle: PowerCycle, use: DeviceUse): void {
    this.unfinished.add(cycle);
    this.switchesAt = Math.min(this.switchesAt, this.clock.now() + delayMsOf(use));
    this.began?.(delayMsOf(use));
    this.began = undefined;
  }

  cycleEnded(): void {
    this.switchesAt = Infinity;
  }
}

/** The later supplies whose devices can be asked before the first one is switched off. */
function checkableSupplies(cycle: PowerCycle, inventory: Inventory): DeviceUse[] {
  const later = hasSeveralSupplies(cycle) ? cycle.off.slice(1) : [];
  return later.filter((use) => hasStatus(inventory.knownMetadata(use.device)) && !isVouched(use));
}

/**
 * Returns the error if the device of a later supply does not answer. That device may have no power itself, and each attempt would
 * then reboot the machine through its first supply, and still fail.
 */
export function* checkSupplies(
  cycle: PowerCycle,
  nodeName: string,
  inventory: Inventory,
): AgentWork<string | undefined> {
  for (const use of checkableSupplies(cycle, inventory)) {
    const result = yield { use, nodeName, action: 'status', isUrgent: true };
    if (portStateOf(result) === undefined) return result.text;
  }
  return undefined;
}

/** Switches the supplies on again that precede a failed `off`, provided that `checkSupplies` keeps further attempts from them. */
export function* rollBack(cycle: PowerCycle, nodeName: string, inventory: Inventory): AgentWork<void> {
  if (!checkableSupplies(cycle, inventory).includes(cycle.off[cycle.offCount]!)) return;
  const devices = cycle.off.slice(0, cycle.offCount).map(addressOf);
  for (const use of cycle.on) {
    const action = onActionOf(use, inventory);
    if (action !== undefined && devices.includes(addressOf(use))) yield { use, nodeName, action, isUrgent: true };
  }
}

interface RestoreOptions {
  readonly nodeName: string;
  readonly isUrgent: boolean;
  /** No node can be fencing the machine: this one is quorate, and the machine is no victim. */
  readonly isExclusive: boolean;
  switched(): void;
}

/**
 * Switches on what an unfinished cycle has left off. Returns the error if a supply may still be off.
 *
 * One of several supplies is switched only if the machine has lost them all, or with `isExclusive`. Another node could otherwise be
 * between its `off` lines, and would count a machine as fenced that has never lost its power.
 */
export function* restorePower(
  cycle: PowerCycle,
  inventory: Inventory,
  { nodeName, isUrgent, isExclusive, switched }: RestoreOptions,
): AgentWork<string | undefined> {
  const states: ('on' | 'off' | undefined)[] = [];
  let statusError: string | undefined;
  for (const use of cycle.off) {
    const result = hasStatus(inventory.knownMetadata(use.device))
      ? yield { use, nodeName, action: 'status', isUrgent, timeoutMs: STATUS_TIMEOUT_MS }
      : undefined;
    states.push(result && portStateOf(result));
    if (states.at(-1) === undefined) statusError ??= result?.text;
  }
  if (states.every((state) => state === 'on')) return undefined;
  const isKnownOff = hasCutPower(cycle) && !cycle.hasPowerAgain;
  const hasLostPower = states.every((state) => state === 'off' || (state === undefined && isKnownOff));
  if (!hasLostPower && statusError !== undefined && !states.includes('off')) return statusError;
  if (!hasLostPower && hasSeveralSupplies(cycle) && !isExclusive)
    return statusError ?? 'a single supply is not switched on while another node may be fencing the machine';
  const results: AgentResult[] = [];
  for (const use of cycle.on) {
    const action = onActionOf(use, inventory);
    if (action !== undefined) results.push(yield { use, nodeName, action, isUrgent });
    if (results.at(-1)?.exitCode === 0) cycle.hasPowerAgain = true;
  }
  const error = results.find(({ exitCode }) => exitCode !== 0)?.text;
  if (error === undefined && results.length > 0) switched();
  return error;
}

/** An agent that declares no actions might reboot at any call, so it gets `on` only from a line that says so. */
function onActionOf(use: DeviceUse, inventory: Inventory): string | undefined {
  const metadata = inventory.knownMetadata(use.device);
  return metadata?.actions.length || !switchesOff(use) ? actionFor('on', metadata) : undefined;
}
