import { chmod, readFile, stat } from 'node:fs/promises';
import { mayHaveSecrets } from '../../base/passwords.js';
import { decodeConfig } from '../../platform/text/decode.js';

/** The permissions for a configuration file with this content: `mode`, or only its owner's part if the file may have secrets. */
export function modeFor(bytes: Uint8Array, mode: number): number {
  return mode & (mayHaveSecrets(decodeConfig(bytes)) ? 0o700 : 0o777);
}

/** Applies that to an old file that is kept. */
export async function restrictIfSecret(path: string): Promise<void> {
  try {
    const stats = await stat(path);
    if (stats.isFile()) await chmod(path, modeFor(await readFile(path), stats.mode));
  } catch {
    // The file is missing, or belongs to another user, who has chosen its mode.
  }
}
