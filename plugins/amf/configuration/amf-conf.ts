import { ARGUMENTS, CLUSTER, type EntityClass } from './directives.js';
import { AmfConfigurationError, type Entry } from './tree.js';

/** openais splits a longer line in two. */
const MAX_LINE_LENGTH = 254;

const ENTITY = /^(\w+)\s*=\s*(\S+)\s*\{$/;
const LIST = /^(\w+)\s*\{$/;
const SETTING = /^(\w+)\s*=\s*(.*)$/;

interface Open {
  readonly entries: Entry[];
  readonly classes: readonly EntityClass[];
  readonly of: EntityClass | undefined;
  readonly line: number;
  /** Set for a list block: its lines. */
  readonly list?: string[];
}

/** Reads openais's amf.conf into entries with the names of the plain format. */
export function readAmfConf(text: string, file: string): Entry[] {
  const top: Entry[] = [];
  const open: Open[] = [{ entries: top, classes: [CLUSTER], of: undefined, line: 0 }];
  const lines = text.split(/\r\n|\n|\r/);
  lines.forEach((raw, index) => {
    const line = index + 1;
    const bad = (problem: string): AmfConfigurationError => new AmfConfigurationError(file, line, problem);
    const item = raw.trim();
    const inside = open.at(-1)!;
    if (item === '' || item.startsWith('#')) return;
    const openList = (entry: Pick<Entry, 'key' | 'name'>): void => {
      const list: string[] = [];
      inside.entries.push({ ...entry, line, value: list });
      open.push({ entries: [], classes: [], of: undefined, line, list });
    };
    if (raw.length > MAX_LINE_LENGTH) throw bad(`a line has at most ${MAX_LINE_LENGTH} characters: shorten this one`);
    if (item === '}') {
      if (open.length === 1) throw bad('this } closes nothing: remove it, or add the block that it belongs to');
      open.pop();
      return;
    }
    if (inside.list !== undefined) {
      inside.list.push(item.replace(/^saAmfCSIDependency\s*=\s*/, ''));
      return;
    }
    const [, className, name] = ENTITY.exec(item) ?? [];
    if (className !== undefined) {
      const of = inside.classes.find(({ amf }) => amf === className);
      if (of === undefined) throw bad(unknown(className, inside));
      if (of.amf === 'safCSIAttr') return openList({ key: of.name, name: name! });
      const entries: Entry[] = [];
      inside.entries.push({ key: of.name, name: name!, line, entries });
      open.push({ entries, classes: of.children, of, line });
      return;
    }
    const [, listName] = LIST.exec(item) ?? [];
    if (listName !== undefined) {
      const key = keyOf(listName, inside);
      if (key === undefined) throw bad(unknown(listName, inside));
      return openList({ key });
    }
    const [, setting, value] = SETTING.exec(item) ?? [];
    if (setting === undefined)
      throw bad(
        `"${item.slice(0, 40)}" is not a setting: write attribute = value, and any comment on a line of its own`,
      );
    if (inside.classes.some(({ amf }) => amf === setting))
      throw bad(`${setting} begins a block: end this line with {, and put any comment on a line of its own`);
    add(inside, setting, value!.trim(), line, () => bad(unknown(setting, inside)));
  });
  const left = open.at(-1)!;
  if (open.length > 1) {
    throw new AmfConfigurationError(file, left.line, 'the block that begins here has no end: add a line with }');
  }
  return top;
}

function add(inside: Open, setting: string, value: string, line: number, problem: () => Error): void {
  const command = setting.endsWith(ARGUMENTS) ? keyOf(setting.slice(0, -ARGUMENTS.length), inside) : undefined;
  if (command !== undefined) {
    // Arguments may come before or after their command.
    inside.entries.push({ key: `${command}${ARGUMENTS}`, line, value });
    return;
  }
  const key = keyOf(setting, inside);
  if (key === undefined) throw problem();
  // A CS type lists its attributes one per line.
  const same = setting === 'safAmfCSAttrName' ? inside.entries.find((entry) => entry.key === key) : undefined;
  if (same !== undefined) (same.value as string[]).push(value);
  else inside.entries.push({ key, line, value: setting === 'safAmfCSAttrName' ? [value] : value });
}

function keyOf(name: string, { of }: Open): string | undefined {
  return of?.directives.find(({ amf }) => amf === name)?.key;
}

function unknown(name: string, { of, classes }: Open): string {
  const known = [...(of?.directives ?? []), ...classes].flatMap(({ amf }) => amf ?? []);
  return `there is no ${name} in ${of?.amf ?? 'the file'}; there are ${known.join(', ') || 'none'}`;
}
