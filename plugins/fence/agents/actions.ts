import type { ConfiguredNode, Device, DeviceUse } from '../configuration/types.js';
import type { AgentWork } from './agents.js';
import { actionOf } from './arguments.js';

/** The exit code of `status`, and of `monitor` on a device with one outlet, for "off". */
const OFF = 2;

export interface Outcome {
  readonly ok: boolean;
  /** The method that succeeded, or the errors. */
  readonly text: string;
}

/** Tries the node's methods in order until all devices of one succeed. */
export function* fenceNode({ name, methods }: ConfiguredNode): AgentWork<Outcome> {
  const errors: string[] = [];
  for (const method of methods) {
    const error = yield* switchAll(method.uses, name);
    if (error === undefined) return { ok: true, text: `method ${method.name}` };
    errors.push(`method ${method.name}: ${error}`);
  }
  return { ok: false, text: errors.join('; ') || 'it has no fence method' };
}

function* switchAll(uses: readonly DeviceUse[], nodeName: string): AgentWork<string | undefined> {
  for (const use of uses) {
    const { exitCode, text } = yield { use, nodeName, switches: true };
    if (exitCode !== 0) return text;
  }
  return undefined;
}

/** Tries all devices, and succeeds if all do. A line without an action gets `on`, because the agent's default would fence. */
export function* unfenceNode({ name, unfence, unfenceProblem }: ConfiguredNode): AgentWork<Outcome> {
  const errors = unfenceProblem === undefined ? [] : [unfenceProblem];
  for (const use of unfence) {
    const { exitCode, text } = yield {
      use,
      nodeName: name,
      switches: true,
      ...(actionOf(use) === '' && { action: 'on' }),
    };
    if (exitCode !== 0) errors.push(text);
  }
  return { ok: errors.length === 0, text: errors.join('; ') };
}

export function* monitorDevice(device: Device, nodes: readonly ConfiguredNode[]): AgentWork<Outcome> {
  // Devices with one outlet often have their address in a node's line.
  const [first] = nodes.flatMap(({ name, methods }) =>
    methods.flatMap(({ uses }) => uses.filter((use) => use.device === device).map((use) => ({ use, nodeName: name }))),
  );
  const { exitCode, text } = yield { ...(first ?? { use: { device, parameters: [] } }), action: 'monitor' };
  return exitCode === 0 || exitCode === OFF ? { ok: true, text: '' } : { ok: false, text };
}

/** The state of one device line of a node. */
export interface PortStatus {
  readonly node: string;
  readonly method: string;
  readonly device: string;
  readonly status: 'on' | 'off' | 'error';
  readonly error?: string;
}

/** Asks for the status of each of the node's ports. It switches nothing. */
export function* checkNode({ name, methods }: ConfiguredNode): AgentWork<PortStatus[]> {
  const ports: PortStatus[] = [];
  for (const method of methods) {
    // Dual power supplies name each port twice.
    for (const use of method.uses.filter((one) => actionOf(one) !== 'on')) {
      const { exitCode, text } = yield { use, nodeName: name, action: 'status' };
      const status = exitCode === 0 ? 'on' : exitCode === OFF ? 'off' : 'error';
      ports.push({
        node: name,
        method: method.name,
        device: use.device.name,
        status,
        ...(status === 'error' && { error: text }),
      });
    }
  }
  return ports;
}

export interface Port {
  readonly port: string;
  readonly alias: string;
}

/** The ports of a device, or the error. */
export function* listPorts(device: Device): AgentWork<Port[] | string> {
  const { exitCode, output, text } = yield { use: { device, parameters: [] }, action: 'list' };
  if (exitCode !== 0) return text;
  const separator = device.parameters.findLast(([name]) => name === 'separator')?.[1] ?? ',';
  return output
    .split(/\r?\n/)
    .filter((line) => line.includes(separator) && !/^\S+ \S+ (WARNING|ERROR|DEBUG|INFO)\b/.test(line))
    .map((line) => {
      const at = line.indexOf(separator);
      return { port: line.slice(0, at), alias: line.slice(at + separator.length) };
    });
}
