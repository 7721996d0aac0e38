import { CsError, CsErrorCode, messageOf } from '../../base/errors.js';
import { ClusterError } from '../../protocol/cluster-error.js';

const CODES = new Map<number, string>([
  [CsErrorCode.ERR_ACCESS, 'ACCESS_DENIED'],
  [CsErrorCode.ERR_NOT_SUPPORTED, 'NOT_SUPPORTED'],
  [CsErrorCode.ERR_INVALID_PARAM, 'INVALID_ARGUMENT'],
]);

/** The text of a connection's error, without the code and without the advice to reconnect, which this client does by itself. */
export function causeOf(thrown: unknown): string {
  return messageOf(thrown)
    .replace(/^CS_\w+: /, '')
    .replace('start choraled or corosync', 'start choraled')
    .replace(/[:;] connect again\.?$/, '');
}

export function connectError(thrown: unknown): ClusterError {
  if (thrown instanceof ClusterError) return thrown;
  const code = thrown instanceof CsError ? CODES.get(thrown.code) : undefined;
  return new ClusterError(code ?? 'UNAVAILABLE', causeOf(thrown), { cause: thrown });
}

export function closedError(): ClusterError {
  return new ClusterError('CLOSED', 'the client is closed: call connect() again');
}
