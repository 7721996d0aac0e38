import type { Clock } from 'chorale/sdk/engine';
import type { ConfiguredNode, DeviceUse, Method } from '../configuration/types.js';
import type { AgentWork } from './agents.js';
import { delayMsOf, switchesOff } from './arguments.js';
import { OPENING_ACTIONS, isFabric, methodActionOf } from './fabric.js';
import type { Inventory } from './inventory.js';
import { actionFor, hasStatus } from './metadata.js';
import { portStateOf } from './output.js';

/** A daemon that stops waits for this answer. */
const STATUS_TIMEOUT_MS = 20_000;

/** The part of a method that switches a machine off, and on again. A line with `reboot` is in both lists. */
export interface PowerCycle {
  readonly off: readonly DeviceUse[];
  readonly on: readonly DeviceUse[];
  /** All `off` lines have succeeded. */
  hasCutPower: boolean;
}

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
  return off.length === 0 ? undefined : { off, on, hasCutPower: false };
}

/** Tells the executor whether it may kill an attempt's agent, and the attempt whether it may go on. */
export class AttemptProgress {
  /** The attempt must end with its present power cycle. */
  isEnding = false;
  /** The cycles that have begun, and are not known to have switched the machine on. */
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

/**
 * Switches a machine on that an unfinished cycle has left off. Returns the error if it may still be off.
 *
 * Nothing is switched while one supply is on. Another node may be between the `off` lines of the two supplies, and would then count
 * a machine as fenced that has never lost its power.
 */
export function* restorePower(
  cycle: PowerCycle,
  nodeName: string,
  inventory: Inventory,
  isUrgent: boolean,
): AgentWork<string | undefined> {
  for (const use of cycle.off) {
    if (!hasStatus(inventory.knownMetadata(use.device))) return undefined;
    const result = yield { use, nodeName, action: 'status', isUrgent, timeoutMs: STATUS_TIMEOUT_MS };
    if (portStateOf(result) === 'on') return undefined;
    if (portStateOf(result) === undefined && !cycle.hasCutPower) return result.text;
  }
  let error: string | undefined;
  for (const use of cycle.on) {
    const action = actionFor('on', inventory.knownMetadata(use.device));
    const result = action === undefined ? undefined : yield { use, nodeName, action, isUrgent };
    if (result?.exitCode !== 0) error ??= result?.text;
  }
  return error;
}
