import { CsError, type CsErrorName } from '../../base/errors.js';

/** The client of `connect()` needs other advice than the libraries' clients: it reconnects by itself, and Corosync does not serve it. */
const sessionTexts = new WeakMap<object, string>();

export function withSessionText(error: CsError, text: string): CsError {
  sessionTexts.set(error, text);
  return error;
}

export function sessionTextOf(thrown: unknown): string | undefined {
  return thrown instanceof CsError ? sessionTexts.get(thrown) : undefined;
}

/** The error of a connection that has ended, and that a new one can replace. */
export function lostConnection(cause: string, code: CsErrorName = 'ERR_LIBRARY'): CsError {
  return withSessionText(new CsError(code, `${cause}; connect again`), cause);
}
