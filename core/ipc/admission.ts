import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { CsError, CsErrorCode } from '../base/errors.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../protocol/client-message.js';
import { CONNECTION_RESPONSE_BYTES } from '../protocol/libqb/handshake.js';

const { EAGAIN, EACCES, ENOSYS, EMFILE, ENOMEM, EIO } = constants.errno;

/** Limits the message size that a client requests to the maximum of Corosync's libraries. */
export function grantedSize(requested: number): number {
  return Math.min(Math.max(requested, CONNECTION_RESPONSE_BYTES), MAX_CLIENT_MESSAGE_BYTES);
}

/** The errno that the client's library maps back to this error. */
export function errnoOf(error: unknown): number {
  if (!(error instanceof CsError)) return Math.abs((error as NodeJS.ErrnoException).errno ?? EIO);
  switch (error.code) {
    case CsErrorCode.ERR_TRY_AGAIN:
      return EAGAIN;
    case CsErrorCode.ERR_ACCESS:
      return EACCES;
    case CsErrorCode.ERR_NOT_SUPPORTED:
      return ENOSYS;
    case CsErrorCode.ERR_NO_RESOURCES:
      return EMFILE;
    case CsErrorCode.ERR_NO_MEMORY:
      return ENOMEM;
    default:
      return EIO;
  }
}

export function procnameOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trimEnd();
  } catch {
    return 'unknown';
  }
}

/** The process's soft limit of open files. */
export function descriptorLimit(): number {
  const line = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
  return line === null ? 1024 : Number(line[1]);
}
