import { CsError, CsErrorCode, messageOf } from '../../base/errors.js';
import { ClusterError } from '../protocol/cluster-error.js';
import { sessionTextOf } from '../protocol/connection-errors.js';
import { isAbsentDaemon, isForeignDaemon } from '../libqb/daemon-user.js';

const CODES = new Map<number, string>([
  [CsErrorCode.ERR_ACCESS, 'ACCESS_DENIED'],
  [CsErrorCode.ERR_NOT_SUPPORTED, 'NOT_SUPPORTED'],
  [CsErrorCode.ERR_INVALID_PARAM, 'INVALID_ARGUMENT'],
]);

/** The text of a connection's error, without the code and without the advice to reconnect, which this client does by itself. */
export function causeOf(thrown: unknown): string {
  return sessionTextOf(thrown) ?? messageOf(thrown).replace(/^CS_\w+: /, '');
}

export function connectError(thrown: unknown): ClusterError {
  if (thrown instanceof ClusterError) return thrown;
  // The host's daemon is not running then, and a patient client waits for it.
  const code = thrown instanceof CsError && !isForeignDaemon(thrown) ? CODES.get(thrown.code) : undefined;
  return new ClusterError(code ?? 'UNAVAILABLE', causeOf(thrown), { cause: thrown });
}

/**
 * The error of a connection to one service of a node that is known to run. The daemon of another user cannot say that it lacks a
 * service: it just has no socket for it.
 *
 * @param hangsUp the node refuses a service by closing the connection, as a satellite does over shared memory
 */
export function serviceError(service: string, thrown: unknown, hangsUp = false): ClusterError {
  const code = thrown instanceof CsError ? thrown.code : undefined;
  const isMissing =
    code === CsErrorCode.ERR_NOT_SUPPORTED || isAbsentDaemon(thrown) || (hangsUp && code === CsErrorCode.ERR_LIBRARY);
  return isMissing ? notServedError(service) : connectError(thrown);
}

export function notServedError(service: string): ClusterError {
  const remedy =
    'run "chorale service deploy FILE", or load it with a "service" section, "chorale dev FILE" or the option "services" of startNode';
  return new ClusterError('NOT_SUPPORTED', `the node does not serve "${service}": ${remedy}, or see "chorale status"`);
}

export function closedError(): ClusterError {
  return new ClusterError('CLOSED', 'the client is closed: call connect() again');
}
