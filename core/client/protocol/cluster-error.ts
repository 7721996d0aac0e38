/** The codes that all parts of the client share. A part may add its own. */
export type ClusterErrorCode =
  /** An argument or option has the wrong type or value. */
  | 'INVALID_ARGUMENT'
  /** A value or request is too large, or the cluster holds as much as it may. The message names the limit. */
  | 'LIMIT_EXCEEDED'
  /** The node or the cluster could not serve the call in time. The call had no effect. */
  | 'UNAVAILABLE'
  /** A change was sent and no result came in time. It may have taken effect, or may still do so. */
  | 'OUTCOME_UNKNOWN'
  /** The client lost its daemon, or the node lost quorum, and the call is not one that can be repeated. */
  | 'DETACHED'
  | 'CLOSED'
  | 'ACCESS_DENIED'
  /** The daemon lacks the service or the operation. */
  | 'NOT_SUPPORTED'
  | (string & {});

/** An error of the cluster client. Programs decide by `code`; the message names the cause and the remedy. */
export class ClusterError extends Error {
  override readonly name: string = 'ClusterError';

  constructor(
    readonly code: ClusterErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
