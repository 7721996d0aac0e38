import type { ConfiguredNode, DeviceUse } from '../configuration/types.js';
import type { AgentWork } from './agents.js';
import { actionOf, fencingUsesOf, isVouched, withoutAction } from './arguments.js';
import type { Inventory } from './inventory.js';
import { hasStatus, type AgentMetadata } from './metadata.js';
import { portStateOf } from './output.js';
import { addressOf } from './plugs.js';

export interface OwnPortStatus {
  readonly state: 'none' | 'on' | 'off' | 'unsupported' | 'error';
  /** The cause of `off`, `unsupported` and `error`. */
  readonly text: string;
}

/** Whether the line cuts the node off from its storage, and leaves it running. */
export function isFabric(use: DeviceUse, node: ConfiguredNode, metadata: AgentMetadata | undefined): boolean {
  return metadata?.needsUnfencing === true || hasUnfenceLine(use, node);
}

/** The actions after which a port is on. */
export const OPENING_ACTIONS = ['reboot', 'on', 'enable'];

/**
 * The action of a method's line: empty for the agent's default, and undefined to skip the line. A fabric port must stay closed, because
 * its node keeps running. Only the metadata overrides a written action, because some files have an unfence line for a power switch.
 */
export function methodActionOf(
  use: DeviceUse,
  node: ConfiguredNode,
  metadata: AgentMetadata | undefined,
): string | undefined {
  const written = actionOf(use);
  if (written === '') return isFabric(use, node, metadata) ? 'off' : '';
  if (metadata?.needsUnfencing !== true || !OPENING_ACTIONS.includes(written)) return written;
  return written === 'reboot' ? 'off' : undefined;
}

/** A file may define one switch twice, with the actions `off` and `on`. */
function hasUnfenceLine(use: DeviceUse, { unfence }: ConfiguredNode): boolean {
  return unfence.some(
    (one) => one.device === use.device || (one.device.agent === use.device.agent && addressOf(one) === addressOf(use)),
  );
}

/** The node's fabric lines, or the error if an agent has not told its kind. */
function* fabricUsesOf(node: ConfiguredNode, inventory: Inventory): AgentWork<DeviceUse[] | string> {
  const found: DeviceUse[] = [];
  for (const use of fencingUsesOf(node)) {
    const { device } = use;
    // Written lines must work on a node that lacks the agent of its own power switch.
    if (!(yield* inventory.ensureMetadata(device)) && node.unfence.length === 0)
      return `${device.agent} (device ${device.name}) does not answer the action "metadata": check that it is installed in the daemon's PATH`;
    if (isFabric(use, node, yield* inventory.metadataOf(device))) found.push(use);
  }
  return found;
}

/** The error if an installed agent has not told in time whether the node needs unfencing. */
export function metadataTimeoutOf(node: ConfiguredNode, inventory: Inventory): string | undefined {
  const { device } = fencingUsesOf(node).find((use) => inventory.hasTimedOut(use.device) && !isVouched(use)) ?? {};
  if (device === undefined) return undefined;
  const remedy = 'repair the agent, or vouch for the device if it is a power switch';
  return `the action "metadata" of ${device.agent} (device ${device.name}) times out: ${remedy}`;
}

/** The written unfence lines and those that follow from the agents' metadata, or the error. */
export function* unfenceUsesOf(node: ConfiguredNode, inventory: Inventory): AgentWork<DeviceUse[] | string> {
  const fabric = node.unfenceProblem ?? (yield* fabricUsesOf(node, inventory));
  if (typeof fabric === 'string') return fabric;
  return [...node.unfence, ...fabric.filter((use) => !hasUnfenceLine(use, node)).map(withoutAction)];
}

/** Asks for the state of this node's fabric ports. `off` outranks `error`, which outranks `unsupported`. */
export function* ownPortStatus(node: ConfiguredNode, inventory: Inventory): AgentWork<OwnPortStatus> {
  const uses = yield* fabricUsesOf(node, inventory);
  if (typeof uses === 'string') return { state: 'error', text: uses };
  let status: OwnPortStatus = { state: uses.length === 0 ? 'none' : 'on', text: '' };
  for (const use of uses) {
    const { agent, name } = use.device;
    if (!hasStatus(inventory.knownMetadata(use.device))) {
      if (status.state === 'on') status = { state: 'unsupported', text: `${agent} has no action "status"` };
      continue;
    }
    const result = yield { use, nodeName: node.name, action: 'status', isUrgent: true };
    const state = portStateOf(result);
    if (state === 'off') return { state, text: `device ${name} reports ${node.name} as off` };
    if (state === undefined) status = { state: 'error', text: result.text };
  }
  return status;
}
