import { messageOf } from '../../../../../base/errors.js';
import type { Reply } from '../../../../../daemon/monitoring/http/thread/replies.js';
import { ClusterError } from '../../../../../client/protocol/cluster-error.js';
import { HANDLER_FAILED, THROWN, type Thrown } from '../../../protocol/defined.js';
import { KEY_REUSED, TOO_MANY_KEYS } from '../../../protocol/idempotency-codes.js';

/** The status for each code of an error. */
const STATUSES: Readonly<Record<string, number>> = {
  INVALID_ARGUMENT: 400,
  UNAUTHENTICATED: 401,
  ACCESS_DENIED: 403,
  NOT_FOUND: 404,
  NO_SUCH_ROUTE: 404,
  NO_SUCH_OPERATION: 404,
  METHOD_NOT_ALLOWED: 405,
  CONFLICT: 409,
  TOO_LARGE: 413,
  UNSUPPORTED_MEDIA_TYPE: 415,
  [THROWN]: 422,
  [KEY_REUSED]: 422,
  TOO_MANY_REQUESTS: 429,
  [HANDLER_FAILED]: 500,
  NOT_SUPPORTED: 501,
  UNAVAILABLE: 503,
  [TOO_MANY_KEYS]: 503,
  OUTCOME_UNKNOWN: 504,
  LIMIT_EXCEEDED: 507,
};

/** An error whose reply needs a header. */
export class HttpError extends ClusterError {
  constructor(
    code: string,
    message: string,
    readonly headers: Readonly<Record<string, string>>,
  ) {
    super(code, message);
  }
}

export function jsonReply(status: number, body: unknown, headers: Reply['headers'] = {}): Reply {
  return { status, type: 'application/json', body: Buffer.from(`${JSON.stringify(body)}\n`), headers };
}

export function errorReply(error: unknown): Reply {
  if (!(error instanceof ClusterError)) return replyOf({ code: 'INTERNAL', message: messageOf(error) });
  const { code, message } = error;
  if (code === THROWN) return thrownReply(JSON.parse(message) as Thrown);
  return replyOf({ code, message }, error instanceof HttpError ? error.headers : {});
}

/** A handler's own code must not choose the status, or it could pass for an outage. Validators throw INVALID_ARGUMENT. */
function thrownReply({ name, message, code, fields, origin }: Thrown): Reply {
  if (origin !== 'handler' && name === 'ClusterError' && code === 'INVALID_ARGUMENT') return replyOf({ code, message });
  return replyOf({ code: THROWN, message, thrown: { name, code, fields } });
}

function replyOf(error: { code: string; message: string; thrown?: object }, headers: Reply['headers'] = {}): Reply {
  return jsonReply(STATUSES[error.code] ?? 500, { error }, headers);
}
