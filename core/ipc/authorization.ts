import type { Credentials } from '../host/client-hub.js';

export interface AuthorizationRules {
  /** The value of a cmap key, if it is a u8. */
  u8(key: string): number | undefined;
  /** The daemon's own user. */
  readonly ownUid: number;
}

/**
 * Authorizes a client by its effective ids alone: root, group 0, the daemon's own user, and ids whose `uidgid` key is 1. A
 * `restricted` service, which can change the daemon's code, accepts only root and the daemon's user.
 */
export function mayConnect({ uid, gid }: Credentials, rules: AuthorizationRules, restricted = false): boolean {
  if (uid === 0 || uid === rules.ownUid) return true;
  if (restricted) return false;
  if (gid === 0) return true;
  const keys = [`uid.${uid}`, `config.uid.${uid}`, `gid.${gid}`, `config.gid.${gid}`];
  return keys.some((key) => rules.u8(`uidgid.${key}`) === 1);
}
