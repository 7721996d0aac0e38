import type { ConfiguredNode, Device, DeviceUse } from '../configuration/types.js';
import type { Outcome } from './actions.js';
import type { AgentResult, AgentWork } from './agents.js';
import { fencingUsesOf, switchesOff } from './arguments.js';
import type { Inventory } from './inventory.js';
import { hasAction, missingAction } from './metadata.js';
import { portStateOf } from './output.js';
import { portsIn, sharedPlug, type Port } from './plugs.js';

/** Whether the device has answered `status` or `monitor`. */
export function isAnswer(result: AgentResult): boolean {
  return portStateOf(result) !== undefined;
}

/** Checks that the device answers, and that it lists the nodes' plugs. */
export function* monitorDevice(
  device: Device,
  nodes: readonly ConfiguredNode[],
  inventory: Inventory,
): AgentWork<Outcome> {
  const lines = nodes.flatMap((node) =>
    fencingUsesOf(node)
      .filter((use) => use.device === device)
      .map((use) => ({ use, nodeName: node.name })),
  );
  yield* inventory.ensureMetadata(device);
  const metadata = yield* inventory.metadataOf(device);
  const action = ['monitor', ...(lines.length > 0 ? ['status'] : []), 'list'].find((one) => hasAction(metadata, one));
  if (action === undefined) return { ok: true, text: '' };
  // Devices with one outlet often have their address in a node's line.
  const result = yield { ...(lines[0] ?? { use: { device, parameters: [] } }), action };
  if (!isAnswer(result)) return { ok: false, text: result.text };
  yield* inventory.readPorts(lines.map(({ use }) => use));
  for (const { use, nodeName } of lines) {
    const error = inventory.plugError(use);
    if (error !== undefined) return { ok: false, text: `for node ${nodeName}, ${error}` };
  }
  return { ok: true, text: '' };
}

/** The state of one device line of a node. */
export interface PortStatus {
  readonly node: string;
  readonly method: string;
  readonly device: string;
  readonly status: 'on' | 'off' | 'error';
  readonly error?: string;
}

/** Asks for the status of each of the node's ports, and compares them with the devices' lists and the other nodes' ports. */
export function* checkNode(
  node: ConfiguredNode,
  nodes: readonly ConfiguredNode[],
  inventory: Inventory,
): AgentWork<PortStatus[]> {
  const found: PortStatus[] = [];
  for (const method of node.methods) {
    for (const use of method.uses.filter(switchesOff)) {
      const state = yield* checkPort(use, node, nodes, inventory);
      if (state !== undefined) found.push({ node: node.name, method: method.name, device: use.device.name, ...state });
    }
  }
  return found;
}

/** Undefined if the agent has no action `status`, and nothing is wrong. */
function* checkPort(
  use: DeviceUse,
  node: ConfiguredNode,
  nodes: readonly ConfiguredNode[],
  inventory: Inventory,
): AgentWork<Pick<PortStatus, 'status' | 'error'> | undefined> {
  yield* inventory.ensureMetadata(use.device);
  const metadata = yield* inventory.metadataOf(use.device);
  const result = hasAction(metadata, 'status') ? yield { use, nodeName: node.name, action: 'status' } : undefined;
  if (result !== undefined && !isAnswer(result)) return { status: 'error', error: result.text };
  yield* inventory.readPorts([use]);
  const ports = inventory.portsOf(use);
  const error = inventory.plugError(use) ?? sharedPlug(use, node, nodes, metadata, ports);
  if (error !== undefined) return { status: 'error', error };
  return result && { status: portStateOf(result)! };
}

/** The ports of a device, or the error. */
export function* listPorts(device: Device, inventory: Inventory): AgentWork<Port[] | string> {
  if (!hasAction(yield* inventory.metadataOf(device), 'list')) return missingAction(device, 'list');
  const use = { device, parameters: [] };
  const { exitCode, output, text } = yield { use, action: 'list' };
  return exitCode === 0 ? portsIn(output, use) : text;
}
