import { CommandError, CommandExit, type ConfigText } from 'chorale/sdk/cli';
import { sectionsAt, valueIn, wordIn, type ConfigSection } from 'chorale/sdk/engine';
import { VOUCHED, isTrue } from '../agents/arguments.js';
import type { AgentMetadata } from '../agents/metadata.js';
import type { Device, DeviceUse, Parameters } from '../configuration/types.js';
import { withClosedPort, withDevice, withoutDevice, type MetadataOf } from './method-shapes.js';

const SERVICE = 'chorale/fence';
const PLUG_KEYS = ['port', 'plug'];

export interface FencedNode {
  readonly nodeId: number;
  readonly name: string;
}

export interface PlugOptions {
  /** The device joins the node's last method. */
  readonly also?: true;
  /** The device becomes the node's next method. */
  readonly instead?: true;
  /** It is a fabric device, whatever its metadata says. */
  readonly unfence?: true;
}

const usage = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);
const nameOf = (section: ConfigSection): string => wordIn(section, 'name') ?? '';

/** Edits the fencing of a valid corosync.conf. */
export class FencingText {
  /** The consequences of the edits that the operator must know. */
  readonly warnings: string[] = [];

  /** @param agents the metadata of the agents that give any */
  constructor(
    private readonly file: ConfigText,
    private readonly agents: ReadonlyMap<string, AgentMetadata>,
  ) {}

  get devices(): Device[] {
    return this.at('fencing.device').map((section) => ({
      name: nameOf(section),
      agent: wordIn(section, 'agent') ?? '',
      parameters: parametersOf(section),
    }));
  }

  device(name: string): Device | undefined {
    return this.devices.find((one) => one.name === name);
  }

  isVouched(device: string): boolean {
    return isTrue(valueIn(this.named('fencing.device', device)!, VOUCHED));
  }

  /** Defines a device, or changes the given keys of one. It also loads the service. */
  setDevice(name: string, fields: Parameters): void {
    const { file } = this;
    if (this.named('service', SERVICE) === undefined) file.addSection(file.root, 'service', [['name', SERVICE]]);
    const fencing = this.at('fencing')[0] ?? file.addSection(file.root, 'fencing');
    const device = this.named('fencing.device', name) ?? file.addSection(fencing, 'device', [['name', name]]);
    for (const [key, value] of fields) file.setIn(device, key, value);
  }

  /** Keeps the device's plugs, and the parameters that the new agent knows. The operator has vouched only for the old agent. */
  replaceAgent(name: string, agent: string): void {
    const { file } = this;
    const old = this.device(name)!.agent;
    const metadata = this.agents.get(agent);
    const [from, to] = [this.agents.get(old)?.kind, metadata?.kind];
    // The methods of these kinds have other lines.
    if (from && to && from !== to && [from, to].some((kind) => kind === 'fabric' || kind === 'heuristic'))
      throw usage(
        `${old} (${from}) and ${agent} (${to}) are of different kinds: add ${agent} under another name with --instead, and then remove ${name}`,
      );
    const declared = metadata?.parameters.map((parameter) => parameter.name) ?? [];
    const known = ['agent', 'action', 'option', 'nodename', ...PLUG_KEYS, ...declared];
    const isKnown = (key: string): boolean =>
      declared.length === 0 || known.includes(key) || known.includes(key.replaceAll('-', '_'));
    const plugKey = PLUG_KEYS.find((key) => declared.includes(key));
    const dropped = new Set<string>();
    const device = this.named('fencing.device', name)!;
    for (const section of [device, ...linesOf(file.root, 'fencing.node.*.device', name)]) {
      for (const [key, value] of parametersOf(section)) {
        const isRenamed = plugKey !== undefined && PLUG_KEYS.includes(key) && !declared.includes(key);
        if (isRenamed) file.setIn(section, plugKey, value);
        else if (key !== VOUCHED && isKnown(key)) continue;
        else if (key !== VOUCHED) dropped.add(key);
        file.setIn(section, key, undefined);
      }
    }
    file.setIn(device, 'agent', agent);
    if (dropped.size > 0)
      this.warnings.push(`${name} has lost the parameters that ${agent} does not know: ${[...dropped].join(', ')}`);
  }

  /** Lets a device fence a node, or changes the node's plug. An empty plug leaves that as it is. */
  setPlug(name: string, target: FencedNode, plug: string, options: PlugOptions = {}): void {
    const device = this.device(name)!;
    const label = target.name || `${target.nodeId}`;
    const node =
      this.node(target) ??
      this.file.addSection(this.at('fencing').at(-1)!, 'node', [[target.name === '' ? 'nodeid' : 'name', label]]);
    if (plug !== '') this.changePlug(device, node, label, plug, options);
    const [line] = linesOf(node, 'method.device', name);
    const use: DeviceUse = line
      ? this.useOf(line)
      : { device, parameters: plug ? [[this.plugKeyOf(device), plug]] : [] };
    // The plug of a node that has joined later needs no second --unfence.
    const unfencesOthers =
      line === undefined && linesOf(this.file.root, 'fencing.node.unfence.device', name).length > 0;
    const isFabric = options.unfence === true || unfencesOthers || this.agents.get(device.agent)?.kind === 'fabric';
    if (isFabric) this.addUnfencing(use, node);
    this.place(use, node, label, options);
    if (!isFabric) return;
    for (const method of sectionsAt(node, 'method').filter((one) => linesOf(one, 'device', name).length > 0))
      this.write(method, withClosedPort(this.usesOf(method), name, this.metadataIn(node)));
  }

  /** Takes a device from these nodes, or removes it altogether. Returns whether the service is still loaded. */
  remove(device: string, nodes?: readonly FencedNode[]): boolean {
    const { file } = this;
    for (const node of new Set(nodes?.flatMap((one) => this.node(one) ?? []) ?? this.at('fencing.node'))) {
      for (const method of sectionsAt(node, 'method')) this.removeFrom(method, node, device);
      for (const line of linesOf(node, 'unfence.device', device)) file.remove(line);
      for (const unfence of sectionsAt(node, 'unfence')) if (unfence.items.length === 0) file.remove(unfence);
      if (sectionsAt(node, '*.device').length === 0) file.remove(node);
    }
    if (nodes === undefined) file.remove(this.named('fencing.device', device)!);
    const hasWatchdog = this.at('fencing').some((one) => Number(valueIn(one, 'watchdog_timeout')) > 0);
    if (hasWatchdog || this.devices.length > 0) return true;
    // Without any method, the service would make every failover wait for an operator.
    for (const section of [...this.at('fencing'), this.named('service', SERVICE)]) if (section) file.remove(section);
    return false;
  }

  private changePlug(device: Device, node: ConfigSection, label: string, plug: string, options: PlugOptions): void {
    const lines = linesOf(node, '*.device', device.name);
    const keyIn = (line: ConfigSection): string => plugKeyIn(line) ?? this.plugKeyOf(device);
    const plugs = new Set(lines.flatMap((line) => valueIn(line, keyIn(line)) ?? []));
    if (plugs.size > 1) throw usage(`${label} has several plugs on ${device.name}: edit the file, and push it`);
    const [old = plug] = plugs;
    if (old !== plug && (options.also || options.instead))
      throw usage(
        `${label} has the plug ${old} on ${device.name}. Omit --also and --instead, and give --plug ${label}=${plug} ` +
          `to change it, or --plug ${label}=${old},${plug} to switch both`,
      );
    for (const line of lines) this.file.setIn(line, keyIn(line), plug);
  }

  private place(use: DeviceUse, node: ConfigSection, label: string, { also, instead }: PlugOptions): void {
    const { name, agent } = use.device;
    const methods = sectionsAt(node, 'method');
    const own = methods.find((method) => linesOf(method, 'device', name).length > 0);
    const other = methods.findLast((method) => linesOf(method, 'device', name).length === 0);
    const isShared = own !== undefined && sectionsAt(own, 'device').some((line) => nameOf(line) !== name);
    if (isShared && instead)
      throw usage(`${name} shares a method of ${label}: first run "chorale fence remove ${name} --node ${label}"`);
    if (also && other !== undefined && !isShared) {
      const added = own === undefined ? [use] : this.usesOf(own);
      const uses = withDevice(this.usesOf(other), added, this.metadataIn(node));
      if (typeof uses === 'string') throw usage(uses);
      this.write(other, uses);
      return own && this.file.remove(own);
    }
    if (own !== undefined) return;
    if (this.agents.get(agent)?.kind === 'heuristic')
      throw usage(
        `${agent} cuts nothing off: give ${label} a power or fabric device, and then add ${name} with --also`,
      );
    if (other !== undefined && !instead)
      throw usage(
        `${label} has the device ${this.usesOf(other).at(-1)!.device.name} already. Give --also if both must switch, ` +
          `as with dual power supplies, or --instead if ${name} alone cuts ${label} off when the other fails`,
      );
    this.write(this.file.addSection(node, 'method', [['name', name]]), [use]);
  }

  /** Written lines also unfence a node whose agent fails to give its metadata. */
  private addUnfencing({ device, parameters }: DeviceUse, node: ConfigSection): void {
    if (linesOf(node, 'unfence.device', device.name).length > 0) return;
    const isAction = ([key]: Parameters[number]): boolean => key === 'action' || key === 'option';
    if (device.parameters.some(isAction)) {
      if (this.agents.get(device.agent)?.needsUnfencing) return;
      throw usage(`the action of ${device.name} would override that of its unfencing: give the device no action`);
    }
    const unfence = sectionsAt(node, 'unfence')[0] ?? this.file.addSection(node, 'unfence');
    const own = parameters.filter((one) => !isAction(one));
    this.file.addSection(unfence, 'device', [['name', device.name], ...own, ['action', 'on']]);
  }

  private removeFrom(method: ConfigSection, node: ConfigSection, name: string): void {
    if (linesOf(method, 'device', name).length === 0) return;
    const rest = withoutDevice(this.usesOf(method), name, this.metadataIn(node));
    if (rest.length === 0) return this.file.remove(method);
    this.write(method, rest);
    const names = [...new Set(rest.map(({ device }) => device.name))];
    if (nameOf(method) === name) this.file.setIn(method, 'name', names.at(-1));
    if (this.agents.get(this.device(name)!.agent)?.kind === 'heuristic') return;
    this.warnings.push(
      `${nameOf(node) || wordIn(node, 'nodeid')} now counts as fenced by ${names.join(' + ')} alone. ` +
        `If it still gets power or storage through ${name}, its work can run twice.`,
    );
  }

  /** Sections that keep their device and their order are edited in place, so that their comments stay. */
  private write(method: ConfigSection, uses: readonly DeviceUse[]): void {
    const { file } = this;
    const lines = sectionsAt(method, 'device');
    for (const { device, parameters } of uses) {
      while (lines.length > 0 && nameOf(lines[0]!) !== device.name) file.remove(lines.shift()!);
      const line = lines.shift() ?? file.addSection(method, 'device', [['name', device.name]]);
      const values = new Map(parameters);
      for (const [key] of [...parametersOf(line), ...parameters]) file.setIn(line, key, values.get(key));
    }
    for (const line of lines) file.remove(line);
  }

  private metadataIn(node: ConfigSection): MetadataOf {
    return ({ name, agent }) => {
      const metadata = this.agents.get(agent);
      const isFabric = linesOf(node, 'unfence.device', name).length > 0;
      return { metadata, kind: isFabric ? 'fabric' : (metadata?.kind ?? 'other') };
    };
  }

  /** Older agents know only `port`, and would ignore `plug`. */
  private plugKeyOf({ name, agent }: Device): string {
    const [written] = linesOf(this.file.root, 'fencing.node.*.device', name).flatMap((line) => plugKeyIn(line) ?? []);
    const declared = this.agents.get(agent)?.parameters.map((parameter) => parameter.name) ?? [];
    return written ?? (declared.includes('port') && !declared.includes('plug') ? 'port' : 'plug');
  }

  private usesOf(method: ConfigSection): DeviceUse[] {
    return sectionsAt(method, 'device').map((line) => this.useOf(line));
  }

  private useOf(line: ConfigSection): DeviceUse {
    return { device: this.device(nameOf(line))!, parameters: parametersOf(line) };
  }

  /** The daemon also finds a node by its first address. */
  private node({ name, nodeId }: FencedNode): ConfigSection | undefined {
    const isIt = (section: ConfigSection): boolean =>
      Number(wordIn(section, 'nodeid')) === nodeId || wordIn(section, 'name') === name;
    const listed = this.at('nodelist.node').find(isIt);
    const address = listed && wordIn(listed, 'ring0_addr');
    return this.at('fencing.node').find((section) => isIt(section) || nameOf(section) === address);
  }

  private named(path: string, name: string): ConfigSection | undefined {
    return linesOf(this.file.root, path, name)[0];
  }

  private at(path: string): ConfigSection[] {
    return sectionsAt(this.file.root, path);
  }
}

function linesOf(parent: ConfigSection, path: string, name: string): ConfigSection[] {
  return sectionsAt(parent, path).filter((section) => nameOf(section) === name);
}

function plugKeyIn(line: ConfigSection): string | undefined {
  return PLUG_KEYS.find((key) => valueIn(line, key) !== undefined);
}

function parametersOf({ items }: ConfigSection): Parameters {
  return items.flatMap((item) =>
    item.kind === 'section' || item.key === 'name' ? [] : [[item.key, item.value] as const],
  );
}
