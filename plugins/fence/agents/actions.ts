import type { ConfiguredNode, DeviceUse, Method } from '../configuration/types.js';
import { admitMethod, verifyOff, type MethodGate } from '../evidence/checks.js';
import type { AgentWork } from './agents.js';
import { actionOf, switchesOff } from './arguments.js';
import { methodActionOf, unfenceUsesOf } from './fabric.js';
import type { Inventory } from './inventory.js';
import { actionFor, missingAction } from './metadata.js';
import { hasStayedOff } from './output.js';
import {
  checkSupplies,
  hasCutPower,
  powerCycleOf,
  rollBack,
  type AttemptProgress,
  type PowerCycle,
} from './power-cycle.js';

export interface Outcome {
  readonly ok: boolean;
  /** The method that succeeded, or the errors. */
  readonly text: string;
}

/** Tries the node's methods in order until all devices of one succeed. A method without evidence is skipped. */
export function* fenceNode(
  node: ConfiguredNode,
  inventory: Inventory,
  progress: AttemptProgress,
  gate?: MethodGate,
): AgentWork<Outcome> {
  const errors: string[] = [];
  for (const method of node.methods) {
    const error = yield* runMethod(method, node, inventory, progress, gate);
    if (error === undefined) return { ok: true, text: `method ${method.name}` };
    errors.push(`method ${method.name}: ${error}`);
    if (progress.isEnding) break;
  }
  return { ok: false, text: errors.join('; ') || 'it has no fence method' };
}

function* runMethod(
  method: Method,
  node: ConfiguredNode,
  inventory: Inventory,
  progress: AttemptProgress,
  gate?: MethodGate,
): AgentWork<string | undefined> {
  progress.isPreparing = true;
  for (const { device } of method.uses) yield* inventory.metadataOf(device);
  const cycle = powerCycleOf(method, node, inventory);
  let error = cycle && progress.followsFailure ? yield* checkSupplies(cycle, node.name, inventory) : undefined;
  error ??= yield* admitMethod(method, node, inventory, gate);
  error ??= yield* switchAll(method, cycle, node, inventory, progress);
  progress.cycleEnded();
  // The domain grants one attempt at a time, so no other node is between its `off` lines until this one is cancelled.
  if (cycle && error !== undefined && !progress.isEnding) yield* rollBack(cycle, node.name, inventory);
  return error;
}

function* switchAll(
  method: Method,
  cycle: PowerCycle | undefined,
  node: ConfiguredNode,
  inventory: Inventory,
  progress: AttemptProgress,
): AgentWork<string | undefined> {
  const nodeName = node.name;
  let onCount = 0;
  for (const use of method.uses) {
    if (progress.isEnding && !progress.isCycling) return 'it is cancelled';
    const metadata = yield* inventory.metadataOf(use.device);
    const wanted = methodActionOf(use, node, metadata);
    if (wanted === undefined) continue;
    const action = actionFor(wanted, metadata);
    if (action === undefined) return missingAction(use.device, actionOf(use));
    if (metadata?.targetActions.includes(action) === true) {
      if (switchesOff(use)) return onlyOnTarget(use, action, nodeName);
      // The node does that itself when it unfences.
      continue;
    }
    const isOff = cycle?.off.includes(use) === true;
    const isOn = cycle?.on.includes(use) === true;
    const started = (): void => {
      progress.isPreparing = false;
      if (isOff) progress.switching(cycle, use);
    };
    const { exitCode, output, text } = yield {
      use,
      nodeName,
      action,
      isUrgent: true,
      isInCycle: isOff || isOn,
      started,
    };
    if (isOn && exitCode === 0 && !hasStayedOff(output)) {
      cycle.hasPowerAgain = true;
      if (++onCount === cycle.on.length) progress.unfinished.delete(cycle);
    }
    if (use === cycle?.on.at(-1)) progress.cycleEnded();
    // The machine has lost its power, so a repetition would gain nothing, and the other supply must still come on.
    if (isOn && hasCutPower(cycle) && exitCode !== 0) progress.powerOnErrors.push(text);
    else if (exitCode !== 0) return text;
    if (!switchesOff(use)) continue;
    let error = yield* inventory.verifyPlug(use, output);
    if (action !== 'reboot') error ??= yield* verifyOff(use, nodeName, output, metadata);
    if (error !== undefined) return error;
    if (isOff) cycle.offCount++;
  }
  return undefined;
}

/** Tries all devices, and succeeds if all do. A line without an action gets `on`, because the agent's default would fence. */
export function* unfenceNode(node: ConfiguredNode, inventory: Inventory): AgentWork<Outcome> {
  const uses = yield* unfenceUsesOf(node, inventory);
  if (typeof uses === 'string') return { ok: false, text: uses };
  const errors: string[] = [];
  for (const use of uses) {
    const wanted = actionOf(use) || 'on';
    const action = actionFor(wanted, yield* inventory.metadataOf(use.device));
    const result = action === undefined ? undefined : yield { use, nodeName: node.name, action, isUrgent: true };
    if (result?.exitCode !== 0) errors.push(result?.text ?? missingAction(use.device, wanted));
  }
  return { ok: errors.length === 0, text: errors.join('; ') };
}

/** The same from another node. There, fence_scsi would register the target's key in place of that node's own. */
export function* unfenceOtherNode(node: ConfiguredNode, inventory: Inventory): AgentWork<Outcome> {
  const refusal = (cause: string): Outcome => ({
    ok: false,
    text: `${cause}: run "chorale fence unfence" on ${node.name}`,
  });
  const uses = yield* unfenceUsesOf(node, inventory);
  if (typeof uses === 'string') return { ok: false, text: uses };
  for (const use of uses) {
    if (!(yield* inventory.ensureMetadata(use.device))) return refusal(`${use.device.agent} does not answer`);
    const metadata = yield* inventory.metadataOf(use.device);
    const action = actionFor(actionOf(use) || 'on', metadata) ?? '';
    if (metadata?.targetActions.includes(action) === true) return refusal(onlyOnTarget(use, action, node.name));
  }
  return yield* unfenceNode(node, inventory);
}

function onlyOnTarget({ device }: DeviceUse, action: string, nodeName: string): string {
  return `the action "${action}" of ${device.agent} (device ${device.name}) works only on ${nodeName} itself`;
}
