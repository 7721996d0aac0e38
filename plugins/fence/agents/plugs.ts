import { isSecretParameter, maskedValue } from 'chorale/sdk/engine';
import type { ConfiguredNode, DeviceUse } from '../configuration/types.js';
import { argumentsOf, isTrue, switchesOff, valueOf } from './arguments.js';
import type { AgentMetadata } from './metadata.js';

/** Parameters that select no device. */
const UNRELATED =
  /^(plug|port|action|option|delay|method|retry_on|quiet|verbose.*|debug.*|.*_(timeout|wait|sleep|script))$/;
const NEW_NAMES = new Map(Object.entries({ ipaddr: 'ip', login: 'username' }));
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** Every status needs the addresses of all lines. */
const addresses = new WeakMap<DeviceUse, string>();

export interface Port {
  readonly port: string;
  readonly alias: string;
}

/** The line's plugs. One line can name several. */
export function plugsOf(use: DeviceUse): string[] {
  const plugs = valueOf(use, 'plug', 'port')?.split(valueOf(use, 'plug_separator') || ',') ?? [];
  return plugs.map((plug) => plug.trim()).filter((plug) => plug !== '');
}

/** Equal for lines that reach the same device, whose address may be in either of its elements. A replay has no passwords. */
export function addressOf(use: DeviceUse): string {
  const known = addresses.get(use);
  if (known !== undefined) return known;
  const values = new Map<string, string>();
  for (const [written, value] of argumentsOf(use)) {
    const name = NEW_NAMES.get(written) ?? written.replaceAll('-', '_');
    if (!UNRELATED.test(name) && !isSecretParameter(name)) values.set(name, maskedValue(name, value));
  }
  const address = JSON.stringify([...values].sort());
  addresses.set(use, address);
  return address;
}

/** Parses the output of the action `list`. */
export function portsIn(output: string, use: DeviceUse): Port[] {
  const separator = valueOf(use, 'separator') || ',';
  return output
    .split(/\r?\n/)
    .filter((line) => line.includes(separator) && !/^(\S+ \S+ )?(WARNING|ERROR|DEBUG|INFO)\b|Warning: /.test(line))
    .map((line) => {
      const at = line.indexOf(separator);
      return { port: line.slice(0, at), alias: line.slice(at + separator.length) };
    });
}

export function mayBeMissing(use: DeviceUse): boolean {
  return isTrue(valueOf(use, 'missing_as_off'));
}

/** The error if the device's list lacks one of the line's plugs. */
export function unlistedPlug(use: DeviceUse, ports: readonly Port[] | undefined): string | undefined {
  if (ports === undefined || mayBeMissing(use)) return undefined;
  // Hypervisors accept a UUID, and most list only names.
  const listsUuids = ports.some(({ port, alias }) => UUID.test(port) || UUID.test(alias));
  const plug = plugsOf(use).find((one) => (listsUuids || !UUID.test(one)) && portOf(one, use, ports) === undefined);
  const { name } = use.device;
  return plug && `device ${name} does not list the plug "${plug}": take one from "chorale fence list ${name}"`;
}

/** Agents accept a port's alias too, and its number without the switch or the path. */
function portOf(plug: string, use: DeviceUse, ports: readonly Port[]): Port | undefined {
  const wanted = normal(plug);
  const names = [wanted, `${valueOf(use, 'switch') ?? 1}:${wanted}`, `/system1/outlet${wanted}`];
  return (
    ports.find(({ port }) => names.includes(normal(port))) ??
    ports.find(({ port, alias }) => [port, alias].some((listed) => fits(wanted, normal(listed))))
  );
}

/** A listed name is masked where it contains a password. */
function fits(name: string, listed: string): boolean {
  const parts = listed.split('***');
  return parts.length === 1 ? name === listed : name.startsWith(parts[0]!) && name.endsWith(parts.at(-1)!);
}

function normal(name: string): string {
  return name
    .trim()
    .toLowerCase()
    .replace(/^0+(?=\d+$)/, '');
}

/** The error if a line of another node switches the same outlet as this line of `node`. */
export function sharedPlug(
  use: DeviceUse,
  node: ConfiguredNode,
  nodes: readonly ConfiguredNode[],
  metadata: AgentMetadata | undefined,
  ports: readonly Port[] = [],
): string | undefined {
  const outletsOf = (one: DeviceUse): string[] => {
    const plugs = plugsOf(one).map((plug) => normal(portOf(plug, one, ports)?.port ?? plug));
    return plugs.length === 0 && namesOneOutlet(one, metadata) ? [''] : plugs;
  };
  const [address, own] = [addressOf(use), outletsOf(use)];
  const isSame = (one: DeviceUse): boolean =>
    switchesOff(one) && outletsOf(one).some((outlet) => own.includes(outlet)) && addressOf(one) === address;
  const sharing = nodes.filter((one) => one === node || one.methods.some(({ uses }) => uses.some(isSame)));
  if (sharing.length < 2) return undefined;
  const names = sharing.map(({ name }) => name).join(' and ');
  return `nodes ${names} have the same plug on device ${use.device.name}: give each its own plug or address`;
}

/** The settings with which the fencing of one node would hit another. */
export function wrongTargets(
  nodes: readonly ConfiguredNode[],
  metadataOf: (use: DeviceUse) => AgentMetadata | undefined,
  portsOf?: (use: DeviceUse) => readonly Port[] | undefined,
): string[] {
  const found = nodes.flatMap((node) =>
    node.methods
      .flatMap(({ uses }) => uses.filter(switchesOff))
      .flatMap(
        (use) => sharedPlug(use, node, nodes, metadataOf(use), portsOf?.(use)) ?? otherTarget(use, node, nodes) ?? [],
      ),
  );
  const namesakes = nodes.filter((node) => nodes.find(({ name }) => name === node.name) !== node);
  const ambiguous = namesakes.map(
    ({ name }) => `several nodes have the name ${name}, by which agents find their target: rename one`,
  );
  return [...new Set([...found, ...ambiguous])];
}

/** The error if the line selects its target by the name of another node, as after a section was copied. */
function otherTarget(use: DeviceUse, node: ConfiguredNode, nodes: readonly ConfiguredNode[]): string | undefined {
  const plugs = plugsOf(use);
  const targets = (plugs.length > 0 ? plugs : [valueOf(use, 'nodename') ?? ''])
    .filter((one) => /\D/.test(one))
    .map(normal);
  const isNamed = ({ name }: ConfiguredNode, target: string): boolean => `${normal(name)}.`.startsWith(`${target}.`);
  const other = nodes.find((one) => targets.some((target) => isNamed(one, target) && !isNamed(node, target)));
  return (
    other &&
    `device ${use.device.name} of node ${node.name} names node ${other.name} as its target: correct its plug or nodename`
  );
}

/** Without a plug, an agent has one outlet, or selects it by the node's name. One without `status` may switch nothing at all. */
function namesOneOutlet(use: DeviceUse, metadata: AgentMetadata | undefined): boolean {
  if (metadata?.actions.includes('status') !== true) return false;
  const has = (wanted: string): boolean => metadata.parameters.some(({ name }) => name === wanted);
  if (valueOf(use, 'key', 'uuid') !== undefined || has('port_as_ip')) return true;
  return metadata.parameters.length > 0 && !['nodename', 'plug', 'port'].some(has);
}
