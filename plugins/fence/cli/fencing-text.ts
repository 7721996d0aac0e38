import { CommandError, CommandExit } from 'chorale/sdk/cli';

const SERVICE = 'chorale/fence';

const PLUG_KEYS = ['port', 'plug'] as const;

export type PlugKey = (typeof PLUG_KEYS)[number];
type Fields = readonly (readonly [key: string, value: string])[];

/** A section of corosync.conf. The numbers are the indexes of its lines. */
interface Section {
  readonly name: string;
  readonly first: number;
  last: number;
  readonly keys: Map<string, { readonly value: string; readonly line: number }>;
  readonly sections: Section[];
}

export interface FencedNode {
  readonly nodeId: number;
  readonly name: string;
}

/** Edits the fencing of a valid corosync.conf line by line, so that its comments and layout stay. */
export class FencingText {
  private readonly lines: string[];

  constructor(text: string) {
    this.lines = text.replace(/\n$/, '').split('\n');
  }

  get text(): string {
    return `${this.lines.join('\n')}\n`;
  }

  /** The agent of a device; undefined if there is no such device. */
  agentOf(device: string): string | undefined {
    return valueOf(this.device(device), 'agent');
  }

  /** Defines a device, or changes the given keys of one. It also loads the service. */
  setDevice(name: string, fields: Fields): void {
    if (this.service === undefined) this.lines.push('', ...block('service', [`name: ${SERVICE}`]));
    if (this.at('fencing').length === 0) this.lines.push('', ...block('fencing', []));
    if (this.device(name) === undefined) this.append(this.at('fencing')[0]!, block('device', [`name: ${name}`]));
    for (const [key, value] of fields) this.set(this.device(name)!, key, value);
  }

  /** The parameter in which the nodes give their plugs of a device. */
  plugKeyOf(device: string): PlugKey | undefined {
    const uses = this.at('fencing', 'node').flatMap((node) => usesIn(node, device));
    return PLUG_KEYS.find((key) => uses.some((use) => use.keys.has(key)));
  }

  /** Gives a node a method with the device, after its other methods, or changes its plug. */
  setPlug(device: string, node: FencedNode, plug: string, plugKey: PlugKey): void {
    if (this.node(node) === undefined) {
      const key = node.name === '' ? `nodeid: ${node.nodeId}` : `name: ${node.name}`;
      this.append(this.at('fencing').at(-1)!, block('node', [key]));
    }
    const uses = (): Section[] => usesIn(this.node(node)!, device);
    if (uses().length === 0) {
      const use = block('device', [`name: ${device}`]);
      this.append(this.node(node)!, block('method', [`name: ${device}`, ...use]));
    }
    for (let at = 0; plug !== '' && at < uses().length; at++) {
      const use = uses()[at]!;
      this.set(use, PLUG_KEYS.find((key) => use.keys.has(key)) ?? plugKey, plug);
    }
  }

  /** Removes the methods that use a device, of these nodes or with the device itself. Returns whether the service is still loaded. */
  remove(device: string, nodes?: readonly FencedNode[]): boolean {
    const sections = nodes?.flatMap((one) => this.node(one) ?? []) ?? this.at('fencing', 'node');
    const gone = sections.flatMap((node) => {
      const using = node.sections.filter((one) => one.sections.some((use) => valueOf(use, 'name') === device));
      const hasOthers = using.some((one) => one.sections.some((use) => valueOf(use, 'name') !== device));
      // The rest of such a method, as one of two power supplies, would report a success without fencing.
      if (hasOthers)
        throw new CommandError(
          CommandExit.FAILED,
          `a method uses ${device} with another device: edit the file, and push it`,
        );
      return using.length === node.sections.length ? node : using;
    });
    this.delete(nodes === undefined ? [...gone, this.device(device)!] : gone);
    const hasWatchdog = this.at('fencing').some((one) => Number(valueOf(one, 'watchdog_timeout')) > 0);
    if (hasWatchdog || this.at('fencing', 'device').length > 0) return true;
    // Without any method, the service would make every failover wait for an operator.
    this.delete([...this.at('fencing'), ...(this.service ? [this.service] : [])]);
    return false;
  }

  private get service(): Section | undefined {
    return this.at('service').find((one) => valueOf(one, 'name') === SERVICE);
  }

  private device(name: string): Section | undefined {
    return this.at('fencing', 'device').find((one) => valueOf(one, 'name') === name);
  }

  private node({ name, nodeId }: FencedNode): Section | undefined {
    return this.at('fencing', 'node').find(
      (one) => valueOf(one, 'name') === name || valueOf(one, 'nodeid') === `${nodeId}`,
    );
  }

  private set(section: Section, key: string, value: string): void {
    const line = section.keys.get(key)?.line;
    if (line === undefined) this.append(section, [`${key}: ${value}`]);
    else this.lines[line] = `${this.indentAt(line)}${key}: ${value}`;
  }

  private append({ last }: Section, lines: readonly string[]): void {
    this.lines.splice(last, 0, ...lines.map((line) => `${this.indentAt(last)}  ${line}`));
  }

  private delete(sections: readonly Section[]): void {
    for (const { first, last } of sections.toSorted((a, b) => b.first - a.first))
      this.lines.splice(first, last - first + 1);
  }

  private indentAt(line: number): string {
    return /^[ \t]*/.exec(this.lines[line]!)![0];
  }

  private at(...path: string[]): Section[] {
    const open: Section[] = [{ name: '', first: 0, last: 0, keys: new Map(), sections: [] }];
    for (const [line, raw] of this.lines.entries()) {
      const text = raw.trim();
      const [current, colon] = [open.at(-1)!, text.indexOf(':')];
      if (text.startsWith('#')) continue;
      if (text.includes('{')) {
        open.push({ name: text.split('{')[0]!.trim(), first: line, last: line, keys: new Map(), sections: [] });
        current.sections.push(open.at(-1)!);
      } else if (colon > 0)
        current.keys.set(text.slice(0, colon).trim(), { value: text.slice(colon + 1).trim(), line });
      else if (text.includes('}') && open.length > 1) open.pop()!.last = line;
    }
    return path.reduce(
      (outer, name) => outer.flatMap(({ sections }) => sections.filter((one) => one.name === name)),
      [open[0]!],
    );
  }
}

function valueOf(section: Section | undefined, key: string): string | undefined {
  return section?.keys.get(key)?.value;
}

function usesIn({ sections }: Section, device: string): Section[] {
  return sections.flatMap((one) => one.sections.filter((use) => valueOf(use, 'name') === device));
}

function block(name: string, lines: readonly string[]): string[] {
  return [`${name} {`, ...lines.map((line) => `  ${line}`), '}'];
}
