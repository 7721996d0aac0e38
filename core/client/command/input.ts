import { printable } from '../../base/printable.js';
import type { CommandIo, StandardInput } from './command-io.js';
import { failed, usage } from './context.js';

const MAX_LINE = 1024;

/** Reads up to the first line break, or the end of the input. */
export async function readLine(stdin: StandardInput): Promise<string> {
  let text = '';
  for await (const chunk of stdin) {
    text += Buffer.from(chunk).toString();
    if (text.includes('\n') || text.length > MAX_LINE) break;
  }
  return text;
}

/** For a command with the option `--force`. Throws a CommandError without it. */
export function needForce(loss: string, { force }: { readonly force?: true | undefined }): void {
  if (!force) throw failed(printable(`${loss}: if you intend this, add --force`));
}

/** For a command with the option `--yes`. Rejects with a CommandError unless the user types "yes". */
export async function confirm(io: CommandIo, question: string): Promise<void> {
  if (!io.stdin.isTTY) throw usage('nothing was changed: confirm on a terminal, or with --yes');
  io.err(`${question} Type "yes":`);
  if ((await readLine(io.stdin)).trim() !== 'yes') throw failed('nothing was changed');
}
