import type { CommandContext } from '../../client/command/command-io.js';
import { failed } from '../../client/command/context.js';
import { ConfigText } from '../../daemon/config/config-text.js';
import { ConfigError } from '../../daemon/config/errors.js';
import type { ConfigEditOptions } from '../../features/management/cli/edit-file.js';
import type { Caller } from '../../features/management/cli/manage.js';

export type { ConfigEditOptions };

/**
 * Changes the managed corosync.conf of all nodes, as `chorale config push` does. `edit` gets the local node's file, and is called again
 * if another push comes between. Resolves to undefined if it changes nothing. Rejects with a CommandError, except that a dry run
 * resolves with its `refusal`. The error's code is CS_ERR_NOT_EXIST if the node is embedded.
 */
export async function editClusterConfig(
  context: CommandContext,
  edit: (file: ConfigText) => void,
  options: ConfigEditOptions = {},
): Promise<{ readonly version: number; readonly notes: readonly string[]; readonly refusal?: string } | undefined> {
  const change = (text: string): string => {
    try {
      const file = new ConfigText(Buffer.from(text, 'latin1'), 'corosync.conf');
      const before = file.bytes;
      edit(file);
      return file.bytes.equals(before) ? text : file.bytes.toString('latin1');
    } catch (error) {
      throw error instanceof ConfigError ? failed(error.message) : error;
    }
  };
  const { editFile } = await import('../../features/management/cli/edit-file.js');
  return editFile(context, change, options);
}

/**
 * Gives all nodes a new configuration, as `chorale config push` does, and prints no result. Without `file` it is the daemon's own.
 * @internal
 */
export async function pushClusterConfig(
  context: Caller,
  { file, allowDown, force, dryRun }: ConfigEditOptions & { readonly file?: string | undefined } = {},
): Promise<{ readonly version: number; readonly notes: readonly string[]; readonly refusal?: string }> {
  const { requestPush } = await import('../../features/management/cli/manage.js');
  const options = { ...(allowDown && { allowDown }), ...(force && { force }), ...(dryRun && { dryRun }) };
  return requestPush('push', file, options, context);
}
