import { readFileSync } from 'node:fs';
import { loadFamilies } from '../../core/cli/commands/families.js';
import { choraleProgram } from '../../core/cli/commands/program.js';
import { plainStyle } from '../../core/client/command/style.js';
import { commandTree } from '../../core/cli/completion/tree.js';
import { packageVersion } from '../../core/platform/version.js';
import { commandPages } from './command-pages.js';
import { configurationPage } from './configuration-page.js';
import { daemonPage } from './daemon-page.js';
import type { ManualPage } from './roff.js';

const families = await loadFamilies();

/** All manual pages. `root` is the directory of the package. */
export function manualPages(root: URL): ManualPage[] {
  const version = packageVersion();
  const commandsText = readFileSync(new URL('docs/reference/commands.md', root), 'utf8');
  const nothing = (): void => undefined;
  const io = { out: nothing, err: nothing, write: nothing, style: plainStyle, stdin: process.stdin };
  const never = { untilInterrupted: () => AbortSignal.abort(), demo: () => Promise.resolve(false) };
  const program = choraleProgram({ ...io, ...never }, nothing, families);
  return [
    ...commandPages(commandTree(program), { version, commandsText }),
    daemonPage(version),
    configurationPage(version),
  ];
}
