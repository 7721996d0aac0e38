import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { ConnectOptions } from '../../../client/connect.js';
import { openVotequorum } from '../../../client/votequorum/index.js';
import type { VotequorumClient } from '../../../client/votequorum/index.js';

/** Like `openVotequorum`, with a remedy in the error if votequorum is not loaded. */
export async function openVotes(where: ConnectOptions): Promise<VotequorumClient> {
  try {
    return await openVotequorum(where);
  } catch (error) {
    if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_NOT_SUPPORTED) throw error;
    throw new CsError(
      'ERR_NOT_SUPPORTED',
      'votequorum is not loaded on this node: set "quorum { provider: corosync_votequorum }" on every node and restart them',
    );
  }
}
