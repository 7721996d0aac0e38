/** SaAisErrorT up to B.01.01 (saAis.h), without SA_AIS_. */
export const SaErrorCode = {
  OK: 1,
  ERR_LIBRARY: 2,
  ERR_VERSION: 3,
  ERR_INIT: 4,
  ERR_TIMEOUT: 5,
  ERR_TRY_AGAIN: 6,
  ERR_INVALID_PARAM: 7,
  ERR_NO_MEMORY: 8,
  ERR_BAD_HANDLE: 9,
  ERR_BUSY: 10,
  ERR_ACCESS: 11,
  ERR_NOT_EXIST: 12,
  ERR_NAME_TOO_LONG: 13,
  ERR_EXIST: 14,
  ERR_NO_SPACE: 15,
  ERR_INTERRUPT: 16,
  ERR_NAME_NOT_FOUND: 17,
  ERR_NO_RESOURCES: 18,
  ERR_NOT_SUPPORTED: 19,
  ERR_BAD_OPERATION: 20,
  ERR_FAILED_OPERATION: 21,
  ERR_MESSAGE_ERROR: 22,
  ERR_QUEUE_FULL: 23,
  ERR_QUEUE_NOT_AVAILABLE: 24,
  ERR_BAD_FLAGS: 25,
  ERR_TOO_BIG: 26,
  ERR_NO_SECTIONS: 27,
} as const;

/**
 * cs_error_t, the result codes of Corosync's client APIs (corosync/corotypes.h). IPC responses carry the number; messages show the
 * name.
 */
export const CsErrorCode = {
  ...SaErrorCode,
  ERR_CONTEXT_NOT_FOUND: 28,
  ERR_TOO_MANY_GROUPS: 30,
  ERR_SECURITY: 100,
} as const;
export type CsErrorName = keyof typeof CsErrorCode;
export type CsErrorNumber = (typeof CsErrorCode)[CsErrorName];

const nameOfCode = new Map<number, CsErrorName>(
  Object.entries(CsErrorCode).map(([name, code]) => [code, name as CsErrorName]),
);

/** An error of a Corosync service. `code` is the cs_error_t number, `spec` its name; the message includes the remedy. */
export class CsError extends Error {
  readonly code: number;
  readonly spec: `CS_${CsErrorName}`;

  constructor(error: CsErrorName | number, advice: string) {
    const name = typeof error === 'number' ? (nameOfCode.get(error) ?? 'ERR_LIBRARY') : error;
    super(`CS_${name}: ${advice}`);
    this.name = 'CsError';
    this.code = typeof error === 'number' ? error : CsErrorCode[name];
    this.spec = `CS_${name}`;
  }
}

/** The message without the code, from which the error can be made again. */
export function adviceOf({ spec, message }: CsError): string {
  return message.slice(`${spec}: `.length);
}

/** Whether a connection was refused because the node runs, and accepts no clients yet. */
export function isStarting(thrown: unknown): boolean {
  return thrown instanceof CsError && thrown.code === CsErrorCode.ERR_TRY_AGAIN;
}

/** The message of any thrown value. */
export function messageOf(thrown: unknown): string {
  // A plugin may throw a value that `String` refuses, such as an object without a prototype, or one whose getters throw.
  return attempt(() => String(thrown instanceof Error ? thrown.message : thrown)) ?? 'a value that has no text';
}

/** The stack trace of anything thrown, or else its message. */
export function traceOf(thrown: unknown): string {
  const stack = attempt(() => (thrown instanceof Error ? thrown.stack : undefined));
  return typeof stack === 'string' ? stack : messageOf(thrown);
}

/** The name of an Error; undefined for anything else. It identifies the class also if a plugin has its own copy of the SDK. */
export function errorNameOf(thrown: unknown): string | undefined {
  return attempt(() => (thrown instanceof Error ? thrown.name : undefined));
}

/** An error, its cause, and so on. */
export function causesOf(thrown: unknown): (Error & { readonly code?: unknown })[] {
  const causes: Error[] = [];
  for (let cause = thrown; cause instanceof Error && !causes.includes(cause); cause = cause.cause) causes.push(cause);
  return causes;
}

/** The result of an action whose failure is expected and needs no report; undefined if it throws. */
export function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
