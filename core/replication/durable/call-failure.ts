/** An exception in one of the calls of an entry. `call` counts from 1, and the message names the operation and the client. */
export class CallFailure extends Error {
  constructor(
    readonly call: number,
    what: string,
    cause: unknown,
  ) {
    super(what, { cause });
  }
}
