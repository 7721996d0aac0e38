import { CsError } from '../base/errors.js';
import type { Grant } from '../base/grant.js';
import { PROGRAM_USERS } from '../host/contract/roles.js';
import type { HostedService } from '../host/hosted-service.js';
import { localUserId, thisHost } from './config/host.js';

/** The time after which a user's id is looked up again. */
const REFRESH_MS = 10_000;

interface Lookup {
  uid: number | undefined | 'pending';
  startedAt: number;
}

/** The grants of the programs that a service runs as other users: see `ProgramUsers`. */
export class ProgramGrants {
  /** By name: the users that are not in /etc/passwd. */
  private readonly lookups = new Map<string, Lookup>();

  /** Throws ERR_TRY_AGAIN while a directory service has not answered for a user that may be this one. */
  grantOf(service: HostedService | undefined, uid: number): Grant {
    const programs = service?.role(PROGRAM_USERS)?.programUsers() ?? [];
    const uids = new Map([...new Set(programs.map(([user]) => user))].map((user) => [user, this.uidOf(user)]));
    const write = programs.flatMap(([user, prefix]) => (uids.get(user) === uid ? prefix : []));
    if (write.length > 0) return [{ services: [service!.name], read: [], write, isOfProgram: true }];
    if ([...uids.values()].includes('pending'))
      throw new CsError('ERR_TRY_AGAIN', 'the users of its programs are being looked up; try again in a second');
    return [];
  }

  private uidOf(user: string): Lookup['uid'] {
    const local = /^\d+$/.test(user) ? Number(user) : localUserId(user);
    if (local !== undefined) return local;
    const lookup = this.lookups.get(user) ?? { uid: 'pending', startedAt: -Infinity };
    this.lookups.set(user, lookup);
    if (performance.now() - lookup.startedAt > REFRESH_MS) {
      lookup.startedAt = performance.now();
      void thisHost()
        .userId(user)
        .then((uid) => (lookup.uid = uid));
    }
    return lookup.uid;
  }
}
