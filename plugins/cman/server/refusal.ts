import { Errno, type ErrnoName } from '../libcman/protocol.js';

/** Thrown to reply to a request with this status. */
export class Refusal extends Error {
  readonly status: number;

  constructor(errno: ErrnoName) {
    super(errno);
    this.status = -Errno[errno];
  }
}
