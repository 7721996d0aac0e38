import type { editFile } from '../../management/cli/edit-file.js';

/**
 * Changes the managed corosync.conf of all nodes, as `chorale config push` does. `edit` gets the local node's file, one character for
 * each byte, and is called again if another push comes between. Resolves to undefined if it changes nothing. Rejects with a
 * CommandError, except that a dry run resolves with its `refusal`. Its code is CS_ERR_NOT_EXIST if the node is embedded.
 *
 * @internal
 */
export const editClusterFile: typeof editFile = async (...args) =>
  (await import('../../management/cli/edit-file.js')).editFile(...args);
