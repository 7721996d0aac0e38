import { CsError, SaErrorCode, messageOf } from '../../../base/errors.js';

export { SaErrorCode };
export type SaErrorName = keyof typeof SaErrorCode;
export type SaErrorNumber = (typeof SaErrorCode)[SaErrorName];

const nameOfCode = new Map<number, SaErrorName>(
  Object.entries(SaErrorCode).map(([name, code]) => [code, name as SaErrorName]),
);

/**
 * An error of an AIS service or its library. `code` is the SaAisErrorT number, `spec` its name in the specification; the message
 * includes the remedy.
 */
export class SaError extends Error {
  readonly code: number;
  readonly spec: `SA_AIS_${SaErrorName}`;
  /** The message without the error's name. */
  readonly advice: string;

  /** A number that is not an SaAisErrorT of B.01.01 becomes ERR_LIBRARY, because callers know no other codes. */
  constructor(error: SaErrorName | number, advice: string) {
    const name = typeof error === 'number' ? (nameOfCode.get(error) ?? 'ERR_LIBRARY') : error;
    super(`SA_AIS_${name}: ${advice}`);
    this.name = 'SaError';
    this.code = SaErrorCode[name];
    this.spec = `SA_AIS_${name}`;
    this.advice = advice;
  }
}

/** The error for an argument that is not acceptable. */
export function invalid(advice: string): SaError {
  return new SaError('ERR_INVALID_PARAM', advice);
}

/** Converts a connection's error to the specification's; cs_error_t has the same numbers. */
export function saErrorOf(thrown: unknown): SaError {
  if (thrown instanceof SaError) return thrown;
  if (thrown instanceof CsError) return new SaError(thrown.code, thrown.message.replace(/^CS_\w+: /, ''));
  return new SaError('ERR_LIBRARY', messageOf(thrown));
}
