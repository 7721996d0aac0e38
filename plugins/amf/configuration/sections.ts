import { AmfConfigurationError } from './tree.js';
import type { Entry } from './tree.js';

const SECTION = /^(\w+)\s*\{$/;
const SETTING = /^(\w+)\s*:\s*(.*)$/;

/** Reads the `amf` section of a file in corosync.conf format and ignores the others. Returns undefined if there is none. */
export function readSections(text: string, file: string): Entry[] | undefined {
  const top: Entry[] = [];
  const open: { key: string; line: number; entries: Entry[] }[] = [{ key: '', line: 0, entries: top }];
  text.split(/\r\n|\n|\r/).forEach((raw, index) => {
    const line = index + 1;
    const item = raw.trim();
    const isOurs = open[1]?.key === 'amf' || open.length === 1;
    if (item === '' || item.startsWith('#')) return;
    const [, section] = SECTION.exec(item) ?? [];
    if (section !== undefined) {
      open.push({ key: section, line, entries: [] });
    } else if (item === '}') {
      const closed = open.length > 1 ? open.pop() : undefined;
      if (closed === undefined) throw new AmfConfigurationError(file, line, 'this } closes no section: remove it');
      const name = closed.entries.find(({ key }) => key === 'name');
      const entries = closed.entries.filter((entry) => entry !== name);
      open
        .at(-1)!
        .entries.push({ key: closed.key, line: closed.line, entries, ...(name && { name: String(name.value) }) });
    } else if (isOurs && open.length > 1) {
      const [, key, value] = SETTING.exec(item) ?? [];
      if (key === undefined) {
        throw new AmfConfigurationError(file, line, `"${item.slice(0, 40)}" is not a setting: write key: value`);
      }
      open.at(-1)!.entries.push({ key, line, value: value! });
    }
  });
  if (open.length > 1) {
    const { line, key } = open.at(-1)!;
    throw new AmfConfigurationError(file, line, `the section ${key} has no end: add a line with }`);
  }
  return top.find(({ key }) => key === 'amf')?.entries as Entry[] | undefined;
}
