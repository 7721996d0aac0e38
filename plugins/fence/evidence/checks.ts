import type { AgentResult, AgentWork } from '../agents/agents.js';
import { isVouched } from '../agents/arguments.js';
import type { Inventory } from '../agents/inventory.js';
import { actionFor, hasStatus, type AgentMetadata } from '../agents/metadata.js';
import { hasChangedState, portStateOf, wasAlreadyOff } from '../agents/output.js';
import type { ConfiguredNode, DeviceUse, Method } from '../configuration/types.js';
import { isOff } from './table.js';
import { lacksAnswer, portsOf, verdictOf, type NodePort } from './verdict.js';

/** The pauses between the questions after an `off`. Some devices acknowledge a command before they carry it out. */
const SETTLING_MS = [0, 250, 750, 2000, 2000];
const VERIFY_TIMEOUT_MS = 5000;

/** Waits until a method may begin. It returns an error if the method is to be skipped. */
export type MethodGate = (method: Method, nodeName: string) => AgentWork<string | undefined>;

/** Passes the gate, and asks for missing evidence. The agents' metadata must have been read. Returns the error if the method must not run. */
export function* admitMethod(
  method: Method,
  node: ConfiguredNode,
  inventory: Inventory,
  gate?: MethodGate,
): AgentWork<string | undefined> {
  const refusal = (): string | undefined => {
    const { evidence, text } = verdictOf(method, node, inventory);
    return evidence === 'none' || evidence === 'pending' ? text : undefined;
  };
  const open = new Set(refusal() === undefined ? [] : portsOf(method, node, inventory).filter(mayBeProven));
  if (refusal() !== undefined && open.size === 0) return refusal();
  const note = (use: DeviceUse, result: AgentResult): void => {
    const port = [...open].find((one) => one.use === use);
    if (port === undefined) return;
    open.delete(port);
    if (portStateOf(result) !== 'on') return;
    inventory.evidence.answered(port.key, 'on');
    inventory.evidence.learned();
  };
  // The gate comes first, because its time slots count from its first call.
  const error = gate && (yield* withStatusListener(gate(method, node.name), note));
  if (error !== undefined || open.size === 0) return error ?? refusal();
  for (const { use } of open) {
    const result = yield { use, nodeName: node.name, action: 'status', isUrgent: true };
    if (portStateOf(result) === undefined) return result.text;
    note(use, result);
  }
  // The questions may have outlasted this node's time slot.
  return refusal() ?? (gate && (yield* gate(method, node.name)));
}

/** A node may have unfenced itself since its port was off. An outlet that has come on since then feeds another machine. */
function mayBeProven(port: NodePort): boolean {
  return lacksAnswer(port) || (port.hasStatus && port.isFabric && isOff(port));
}

/** Runs the work, and shows each answer to `status` to the listener. */
export function* withStatusListener<T>(
  work: AgentWork<T>,
  listener: (use: DeviceUse, result: AgentResult) => void,
): AgentWork<T> {
  let step = work.next();
  while (step.done !== true) {
    const result = yield step.value;
    if ('use' in step.value && step.value.action === 'status') listener(step.value.use, result);
    step = work.next(result);
  }
  return step.value;
}

/** For an agent that has reported a successful `off` with this output: the error if its device contradicts it. */
export function* verifyOff(
  use: DeviceUse,
  nodeName: string,
  output: string,
  metadata: AgentMetadata | undefined,
): AgentWork<string | undefined> {
  if (!hasStatus(metadata) || metadata?.kind === 'heuristic' || isVouched(use)) return undefined;
  // A device that reboots and cannot switch on is a reset line, which leaves the power on.
  if (metadata?.actions.includes('reboot') && actionFor('on', metadata) === undefined) return undefined;
  // The agents' library has asked the device itself.
  if (hasChangedState(output) || wasAlreadyOff(output)) return undefined;
  let wasOn = false;
  for (const waitMs of SETTLING_MS) {
    if (waitMs > 0) yield { waitMs };
    const state = portStateOf(yield { use, nodeName, action: 'status', isUrgent: true, timeoutMs: VERIFY_TIMEOUT_MS });
    // A controller may lose its power with the node.
    if (state === 'off' || (state === undefined && !wasOn)) return undefined;
    wasOn = true;
  }
  return `${use.device.agent} (device ${use.device.name}) has exited with 0, but ${nodeName} is still on`;
}
