import type { FileHandle } from 'node:fs/promises';
import { failed } from '../../client/command/context.js';
import { isTerminal, namedFile, readStream, scratchFile } from '../../platform/named-file.js';
import { mayBeBackup, type BackupSource } from './backup-file.js';
import { explainedAs, scratchFailure } from './files.js';

/** Open until the command ends. The garbage collector would close them otherwise. */
const copies: FileHandle[] = [];

/** A stream is copied, so that it can be verified before anything changes, and then read again. */
export async function backupSource(file: string, progress?: (bytes: number) => void): Promise<BackupSource> {
  const name = file === '-' ? 'standard input' : file;
  try {
    const input = namedFile(file, 0);
    if (input.kind === 'file') return { name, path: input.path };
    if (isTerminal(input)) throw failed('a backup is not read from a terminal: redirect the input, or name a file');
    const copy = await scratchFile().catch(scratchFailure);
    copies.push(copy);
    let size = 0;
    for await (const chunk of readStream(input)) {
      await copy.appendFile(chunk).catch(scratchFailure);
      // The reader says what is wrong with it.
      if (size === 0 && !mayBeBackup(chunk)) break;
      size += chunk.length;
      progress?.(size);
    }
    return { name, path: `/proc/self/fd/${copy.fd}` };
  } catch (error) {
    throw explainedAs('the backup cannot be read', error);
  }
}
