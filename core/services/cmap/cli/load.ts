import type { CmapClient } from '../client/index.js';
import { configBytes, isComment, linesOf } from '../../../platform/text/decode.js';
import { MAX_FILE_BYTES, readConfigFile, readUpTo } from '../../../platform/text/read-file.js';
import { firstInvisible } from '../../../platform/text/invisible.js';
import { CommandError, failed, usage, type Progress } from '../../../client/command/context.js';
import { checkKeyType, plainInput, type TypedInput } from './input.js';
import { removeKeys } from './remove.js';

/** One line of a key file. */
export type KeyCommand =
  | { readonly kind: 'set'; readonly key: string; readonly input: TypedInput }
  | { readonly kind: 'delete'; readonly key: string; readonly prefix: boolean };

/** Parses a whole key file; `-` is standard input. Rejects with a CommandError that names the line. */
export async function readKeyFile(file: string, stdin: AsyncIterable<Uint8Array>): Promise<KeyCommand[]> {
  const name = file === '-' ? 'standard input' : file;
  let bytes: Buffer;
  try {
    bytes = file === '-' ? configBytes(await readUpTo(stdin, MAX_FILE_BYTES)) : (await readConfigFile(file)).bytes;
  } catch (error) {
    const text = `${name} cannot be read: ${(error as Error).message}. Name a file that can be read, or -`;
    throw failed(text);
  }
  return linesOf(bytes).flatMap((line, i) => {
    const where = `${name}:${i + 1}`;
    if (typeof line !== 'string' && !isComment(line))
      throw usage(`${where}: this line is not UTF-8; save the file in that encoding`);
    return parseLine(line.toString(), where);
  });
}

/** Applies the lines of a key file in order. */
export async function loadKeys(
  client: CmapClient,
  commands: readonly KeyCommand[],
  progress: Progress,
): Promise<{ readonly set: number; readonly deleted: number }> {
  let set = 0;
  let deleted = 0;
  for (const command of commands) {
    if (command.kind === 'set') {
      await client.set(command.key, command.input.type, command.input.value);
      progress();
      set++;
    } else deleted += (await removeKeys(client, [command.key], command.prefix, progress)).length;
  }
  return { set, deleted };
}

function parseLine(line: string, where: string): KeyCommand[] {
  const words = line.trim();
  if (words.includes('\r'))
    throw usage(`${where}: a line ends with a carriage return alone; save the file with Unix line endings`);
  if (words === '' || words.startsWith('#')) return [];
  const [, carets, key] = /^(\^{0,2})(\S*)/.exec(words)!;
  if (key === '') throw usage(`${where}: the key is missing`);
  // A delete ignores the rest of the line.
  if (carets !== '') return [{ kind: 'delete', key: key!, prefix: carets === '^^' }];
  // A string value may be empty or contain spaces.
  const [, type, value = ''] = /^\S+\s+(\S+)(?:\s(.*))?$/.exec(words) ?? [];
  if (type === undefined) throw usage(`${where}: write "KEY TYPE VALUE", or "^KEY" to delete`);
  const unseen = firstInvisible(`${key!}${type}`);
  if (unseen !== undefined) {
    const text = `${where}: the key or its type contains an invisible character, ${unseen}; remove it`;
    throw usage(text);
  }
  try {
    const input = plainInput(type, value);
    checkKeyType(key!, input);
    return [{ kind: 'set', key: key!, input }];
  } catch (error) {
    if (error instanceof CommandError) throw new CommandError(error.exitCode, `${where}: ${error.message}`);
    throw error;
  }
}
