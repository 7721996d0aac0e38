import { readFileSync } from 'node:fs';
import { constants, freemem, totalmem } from 'node:os';
import { CsError, CsErrorCode, attempt } from '../../base/errors.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../../client/protocol/client-message.js';
import { CONNECTION_RESPONSE_BYTES } from '../../client/protocol/libqb/handshake.js';

const { EAGAIN, EACCES, ENOSYS, EMFILE, ENOMEM, EIO } = constants.errno;
const ERRNOS = new Map<number, number>([
  [CsErrorCode.ERR_TRY_AGAIN, EAGAIN],
  [CsErrorCode.ERR_ACCESS, EACCES],
  [CsErrorCode.ERR_NOT_SUPPORTED, ENOSYS],
  [CsErrorCode.ERR_NO_RESOURCES, EMFILE],
  [CsErrorCode.ERR_NO_MEMORY, ENOMEM],
]);

/** File descriptors reserved for the daemon itself. */
const SPARE_DESCRIPTORS = 32;
/** Clients are refused when less than this fraction of memory is free, since the OOM killer might pick the daemon. */
const SPARE_MEMORY = 1 / 50;

/** Throws a CsError if the daemon cannot afford the client whose socket has this descriptor. */
export function checkResources(descriptor: number, limit: number): void {
  if (descriptor >= limit - SPARE_DESCRIPTORS) {
    throw new CsError('ERR_NO_RESOURCES', `all but ${SPARE_DESCRIPTORS} file descriptors are in use (see LimitNOFILE)`);
  }
  if (freemem() < totalmem() * SPARE_MEMORY) throw new CsError('ERR_NO_MEMORY', 'this machine is almost out of memory');
}

/** Limits the message size that a client requests to the maximum of Corosync's libraries. */
export function grantedSize(requested: number): number {
  return Math.min(Math.max(requested, CONNECTION_RESPONSE_BYTES), MAX_CLIENT_MESSAGE_BYTES);
}

/** The errno that the client's library maps back to this error. */
export function errnoOf(error: unknown): number {
  if (!(error instanceof CsError)) return Math.abs((error as NodeJS.ErrnoException).errno ?? EIO);
  return ERRNOS.get(error.code) ?? EIO;
}

export function procnameOf(pid: number): string {
  return attempt(() => readFileSync(`/proc/${pid}/comm`, 'utf8').trimEnd()) ?? 'unknown';
}

/** The process's soft limit of open files. */
export function descriptorLimit(): number {
  const line = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
  return line === null ? 1024 : Number(line[1]);
}
