import { isVouched, switchesOff } from '../agents/arguments.js';
import { isFabric } from '../agents/fabric.js';
import type { Inventory } from '../agents/inventory.js';
import { hasStatus } from '../agents/metadata.js';
import type { ConfiguredNode, Device, DeviceUse, Method } from '../configuration/types.js';
import { isOff, keyOf, type PortEvidence } from './table.js';

/** A line that may cut its node off. */
export interface NodePort extends PortEvidence {
  readonly key: string;
  readonly use: DeviceUse;
  readonly isFabric: boolean;
  readonly hasStatus: boolean;
}

/** `pending`: a device has yet to answer. A method with that or with `none` does not count. */
export type MethodEvidence = 'on' | 'vouched' | 'presumed' | 'pending' | 'none';

export interface Verdict {
  readonly evidence: MethodEvidence;
  /** The cause and the remedy, if the method does not count or needs the operator. */
  readonly text?: string;
}

export interface MethodStatus {
  readonly name: string;
  readonly devices: readonly string[];
  readonly evidence?: MethodEvidence;
}

export const ONLY_HEURISTICS = 'it has only heuristics, which cut nothing off: add a power or fabric device to it';

export function vouchAdvice({ name }: Device): string {
  return `test the device, and then run "chorale fence add ${name} --vouch", or set its parameter "vouched" to yes`;
}

/** By the metadata that is known so far. */
export function portsOf({ uses }: Method, node: ConfiguredNode, inventory: Inventory): NodePort[] {
  return uses.filter(switchesOff).flatMap((use) => {
    const metadata = inventory.knownMetadata(use.device);
    if (metadata?.kind === 'heuristic') return [];
    const key = keyOf(node, use);
    const evidence = inventory.evidence.get(key);
    return { ...evidence, key, use, isFabric: isFabric(use, node, metadata), hasStatus: hasStatus(metadata) };
  });
}

/** Whether a success of the method's agents would mean that the node is cut off. */
export function verdictOf(method: Method, node: ConfiguredNode, inventory: Inventory): Verdict {
  const ports = portsOf(method, node, inventory);
  if (ports.length === 0) return { evidence: 'none', text: ONLY_HEURISTICS };
  // Beside an outlet that is on, another that has never been on may be a mistyped second power supply.
  const hasPower = ports.some((port) => port.state === 'on' && !port.isFabric);
  const needed = ports.filter((port) => !(hasPower && (port.isFabric || port.state === 'switched off')));
  const off = needed.find(isOff);
  if (off !== undefined) {
    const remedy = off.isFabric ? `run "chorale fence unfence" on ${node.name}` : 'switch it on';
    const cause = `device ${off.use.device.name} has reported ${node.name} as off while it ran`;
    const advice = inventory.plugError(off.use) ?? `correct the plug, or ${remedy}`;
    return { evidence: 'none', text: `${cause}: ${advice}` };
  }
  const unknown = needed.find(lacksAnswer);
  if (unknown !== undefined) {
    const cause = `device ${unknown.use.device.name} has never reported ${node.name} as on`;
    const { error } = unknown;
    return error === undefined
      ? { evidence: 'pending', text: cause }
      : { evidence: 'none', text: `${cause}: ${error}` };
  }
  if (ports.some(({ state }) => state === 'on')) return { evidence: 'on' };
  if (ports.some(({ use }) => isVouched(use))) return { evidence: 'vouched' };
  if (ports.some((port) => port.hasStatus)) return { evidence: 'presumed' };
  const unproven = ports.find(({ state }) => state !== 'presumed');
  const { device } = (unproven ?? ports[0]!).use;
  const text = `${device.agent} (device ${device.name}) declares no action "status": ${vouchAdvice(device)}`;
  if (ports.some(({ use }) => !inventory.wasAsked(use.device))) return { evidence: 'pending', text };
  return { evidence: unproven === undefined ? 'presumed' : 'none', text };
}

export function lacksAnswer(port: NodePort): boolean {
  return port.hasStatus && port.state === 'unknown' && !isVouched(port.use);
}

export function methodStatusOf(method: Method, node: ConfiguredNode, inventory: Inventory): MethodStatus {
  const { evidence } = verdictOf(method, node, inventory);
  return { name: method.name, devices: method.uses.map(({ device }) => device.name), evidence };
}

/** The warnings. Nodes with the same one share a line. */
export function evidenceProblems(nodes: readonly ConfiguredNode[], inventory: Inventory): string[] {
  const found = new Map<string, string[]>();
  for (const node of nodes) {
    for (const method of node.methods) {
      const { evidence, text } = verdictOf(method, node, inventory);
      if (text === undefined || evidence === 'pending') continue;
      const effect = evidence === 'none' ? 'does not count' : 'counts without evidence';
      const problem = `method ${method.name} ${effect}, because ${text}`;
      found.set(problem, [...(found.get(problem) ?? []), node.name]);
    }
  }
  return [...found].map(([problem, names]) => `for ${names.join(', ')}, ${problem}`);
}
