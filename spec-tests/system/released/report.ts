import { resolve } from 'node:path';
import { loadFamilies } from '../../../core/cli/commands/families.js';
import { choraleProgram } from '../../../core/cli/commands/program.js';
import { daemonProgram } from '../../../core/daemon/process/options.js';
import { readCommandLines, type CommandLines } from './command-lines.js';
import { readExports, readInterface, type Interface } from './interface.js';
import { readValues, type Values } from './values.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const families = await loadFamilies();

/** What programs and scripts rely on. */
export interface Report {
  readonly interface: Interface;
  readonly values: Values;
  readonly commandLines: CommandLines;
  readonly exports: Readonly<Record<string, string>>;
}

/** @param hidesInternal leaves out what is marked `@internal`, which a new release does not promise */
export async function readReport(hidesInternal = false): Promise<Report> {
  const none = { out: () => undefined, err: () => undefined } as never;
  const commandLines = {
    ...readCommandLines(daemonProgram()),
    ...readCommandLines(choraleProgram(none, () => undefined, families)),
  };
  const exports = readExports(ROOT, hidesInternal);
  const values = Object.entries(await readValues(ROOT)).map(([path, all]) => {
    const names = [...exports[path]!.split(' '), 'default'];
    const isKept = ([name]: [string, string]): boolean => !hidesInternal || names.includes(name.split('.')[0]!);
    return [path, Object.fromEntries(Object.entries(all).filter(isKept))] as const;
  });
  return { interface: readInterface(ROOT, hidesInternal), values: Object.fromEntries(values), commandLines, exports };
}
