import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { CsError, attempt } from '../../base/errors.js';
import { DEFAULT_RUN_DIRECTORY } from '../protocol/libqb/names.js';
import { streamPath } from '../protocol/stream.js';

/**
 * Any user can listen on an abstract socket while the daemon is stopped. Only root can give away /run/chorale, so its owner is the
 * user that runs the host's daemon. native/src/daemon_user.h has this rule too.
 */
export function mayRunDaemon(uid: number): boolean {
  if (uid === 0 || uid === process.getuid?.() || uid === process.geteuid?.()) return true;
  return (
    String(uid) === process.env['CHORALE_DAEMON_UID'] || uid === attempt(() => statSync(DEFAULT_RUN_DIRECTORY).uid)
  );
}

export function foreignDaemon(name: string, uid: number, directory = DEFAULT_RUN_DIRECTORY): CsError {
  const text =
    `the node at ${name} belongs to user ${uid}, who is neither root, this user nor the owner of ${directory}: ` +
    `stop it and start the host's daemon, or set CHORALE_DAEMON_UID=${uid} to use it`;
  return Object.assign(new CsError('ERR_ACCESS', text), { daemonUid: uid });
}

export function isForeignDaemon(thrown: unknown): boolean {
  return thrown instanceof CsError && 'daemonUid' in thrown;
}

/** Nothing has accepted the connection, as opposed to a daemon that has failed to set it up. */
export function absentDaemon(text: string): CsError {
  return Object.assign(new CsError('ERR_LIBRARY', text), { isAbsent: true });
}

export function isAbsentDaemon(thrown: unknown): boolean {
  return thrown instanceof CsError && 'isAbsent' in thrown;
}

export function otherNamespace(what: 'network namespace' | '/dev/shm', daemon: string): CsError {
  const text =
    `the daemon runs, but this process has another ${what}: for connect(), mount ${dirname(streamPath(daemon))}; ` +
    `all other clients need the daemon's ${what}`;
  return Object.assign(new CsError('ERR_LIBRARY', text), { isElsewhere: true });
}

export function isOtherNamespace(thrown: unknown): boolean {
  return thrown instanceof CsError && 'isElsewhere' in thrown;
}
