import type { ConfiguredNode, DeviceUse } from '../configuration/types.js';
import { admitMethod, verifyOff } from '../evidence/checks.js';
import type { MethodGate } from '../evidence/checks.js';
import type { AgentWork } from './agents.js';
import { actionOf, switchesOff } from './arguments.js';
import { methodActionOf, unfenceUsesOf } from './fabric.js';
import type { Inventory } from './inventory.js';
import { actionFor, missingAction } from './metadata.js';

export interface Outcome {
  readonly ok: boolean;
  /** The method that succeeded, or the errors. */
  readonly text: string;
}

/** Tries the node's methods in order until all devices of one succeed. A method without evidence is skipped. */
export function* fenceNode(node: ConfiguredNode, inventory: Inventory, gate?: MethodGate): AgentWork<Outcome> {
  const errors: string[] = [];
  for (const method of node.methods) {
    const error =
      (yield* admitMethod(method, node, inventory, gate)) ?? (yield* switchAll(method.uses, node, inventory));
    if (error === undefined) return { ok: true, text: `method ${method.name}` };
    errors.push(`method ${method.name}: ${error}`);
  }
  return { ok: false, text: errors.join('; ') || 'it has no fence method' };
}

function* switchAll(
  uses: readonly DeviceUse[],
  node: ConfiguredNode,
  inventory: Inventory,
): AgentWork<string | undefined> {
  const nodeName = node.name;
  for (const use of uses) {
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
    const { exitCode, output, text } = yield { use, nodeName, action, isUrgent: true };
    if (exitCode !== 0) return text;
    if (!switchesOff(use)) continue;
    let error = yield* inventory.verifyPlug(use, output);
    if (action !== 'reboot') error ??= yield* verifyOff(use, nodeName, output, metadata);
    if (error !== undefined) return error;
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
