import { readFile } from 'node:fs/promises';
import { requireWritable } from '../../../base/config-source-name.js';
import { messageOf } from '../../../base/errors.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { CommandError, failed, withControl } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { EMBEDDED_SOURCE } from '../../../client/protocol/embedded-settings.js';
import type { PushReply } from '../../../client/protocol/management.js';
import { refusalOf } from '../../../client/protocol/refusals.js';
import { ask } from './manage.js';

/** Each lost round means that another push has succeeded. */
const MAX_ROUNDS = 16;

/** As the options of `chorale config push`. */
export interface ConfigEditOptions {
  readonly allowDown?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

export async function editFile(
  context: CommandContext,
  edit: (text: string) => string,
  { allowDown = false, force = false, dryRun = false }: ConfigEditOptions,
): Promise<PushReply | undefined> {
  const { configFile: name } = await withControl(context.daemon(), (control) => control.overview());
  if (name === EMBEDDED_SOURCE)
    throw failed('this node is embedded, and has no file: change the options of its program', 'CS_ERR_NOT_EXIST');
  try {
    requireWritable(name);
  } catch (error) {
    throw failed(messageOf(error));
  }
  const send = (kind: 'push' | 'check', text: string, isForced: boolean): Promise<PushReply> =>
    ask({ kind, name, text: Buffer.from(text, 'latin1').toString('base64'), allowDown, force: isForced }, context);
  // Latin-1 keeps every byte.
  const read = (): Promise<string> =>
    readFile(name, 'latin1').catch((error: unknown) => Promise.reject(failed(`${messageOf(error)}; run this as root`)));
  for (let round = 1; ; round++) {
    const before = await read();
    const after = edit(before);
    if (after === before) return undefined;
    try {
      const { differences = [], refusalCode } = await send('check', before, false);
      if (refusalCode === 'config-outdated' || before !== (await read()))
        throw new CommandError(
          CommandExit.FAILED,
          `the cluster has moved on to a later ${name}`,
          undefined,
          'config-outdated',
        );
      if (differences.length > 0)
        throw failed(`${name} has edits that are not in use: run "chorale config push", or undo them`);
      return await send(dryRun ? 'check' : 'push', after, force);
    } catch (error) {
      if (round === MAX_ROUNDS || refusalOf(error) !== 'config-outdated') throw error;
    }
  }
}
