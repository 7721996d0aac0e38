import { CsErrorCode } from '../../../base/errors.js';

/** The ends of the error messages for a key, by error code. */
export const cmapHints = new Map<number, string>([
  [CsErrorCode.ERR_NOT_EXIST, ': there is no such key.'],
  [CsErrorCode.ERR_ACCESS, ': the key is read-only.'],
  [CsErrorCode.ERR_NAME_TOO_LONG, ': a key has 3 to 255 of the characters a-z A-Z 0-9 . _ - / :'],
  [
    CsErrorCode.ERR_INVALID_PARAM,
    ': the value does not fit its type, the key requires another type, or it is not an integer.',
  ],
  [
    CsErrorCode.ERR_FAILED_OPERATION,
    ': the durable map, which has the replicated keys, cannot commit. "chorale status" and the daemon\'s log name the cause and the remedy.',
  ],
  [CsErrorCode.ERR_TRY_AGAIN, ': this node does not have the replicated keys yet. "chorale status" names the cause.'],
  [CsErrorCode.ERR_INTERRUPT, ': nodes were lost during the change. Read the key: the change may have been made.'],
  [CsErrorCode.ERR_NO_SPACE, ': the replicated keys exceed their count or size limit.'],
  [CsErrorCode.ERR_NOT_SUPPORTED, ': statistics can only be read, and cleared by setting a stats.clear key.'],
]);
