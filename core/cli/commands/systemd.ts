import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Argument } from 'commander';
import { packageFolder } from '../../platform/package-folder.js';
import type { CommandFamily } from './command-io.js';

const UNITS = ['choraled', 'chorale-notify'] as const;
type UnitName = (typeof UNITS)[number];

/** The unit needs absolute paths: systemd searches few directories, and npm installs programs under any prefix. */
export const systemdFamily: CommandFamily = (program, { io }) => {
  program
    .command('systemd')
    .summary("print the daemon's systemd unit")
    .description(
      'Prints the systemd unit of the daemon, or that of "chorale notify", with the paths of this installation and of the ' +
        'Node.js that runs it. Regenerate it if either path changes.',
    )
    .addArgument(new Argument('[unit]', 'the unit to print').choices(UNITS).default(UNITS[0]))
    .action((unit: UnitName) => io.write(systemdUnit(process.execPath, packageFolder(), unit)));
};

/** Returns a packaged unit with the paths of the installation in `folder`. */
export function systemdUnit(node: string, folder: string, unit: UnitName = 'choraled'): string {
  const program = (name: string): string => [node, join(folder, 'dist/core/cli', name)].map(quoted).join(' ');
  const page = unit === 'choraled' ? 'running' : 'notifications';
  return readFileSync(join(folder, `packaging/systemd/${unit}.service`), 'utf8')
    .replace(/^#.*\n\n/, '')
    .replace(
      /^Documentation=.*/m,
      () => `Documentation=file://${encodeURI(folder).replaceAll('%', '%%')}docs/operating/${page}.md`,
    )
    .replace(/^(Exec\w+)=(choraled?)\b/gm, (_, key: string, name: string) => `${key}=${program(`${name}.js`)}`);
}

/** Quotes a word for a unit's command line, in which systemd expands "%" and "$". */
function quoted(path: string): string {
  const escaped = path.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('%', '%%').replaceAll('$', '$$$$');
  return /[\s"'\\;]/.test(path) ? `"${escaped}"` : escaped;
}
