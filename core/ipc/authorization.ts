import { CsError } from '../base/errors.js';
import { NO_USER, type AccessRule, type Grant } from '../base/grant.js';
import type { Credentials } from '../host/client-transport.js';

/** An `access` section. */
export interface AccessSection extends AccessRule {
  readonly uids: readonly number[];
  readonly gids: readonly number[];
}

export interface AuthorizationRules {
  /** The value of a cmap key, if it is a u8. */
  u8(key: string): number | undefined;
  /** The daemon's own user. */
  readonly ownUid: number;
  /** The `access` sections in effect. Default: none. */
  sections?(): readonly AccessSection[];
  /** The grant of the programs that a service runs as this user. Default: none. */
  programGrant?(service: string, uid: number): Grant;
}

/**
 * Whether a client is an operator, by its effective ids alone: root, group 0, the daemon's own user, and ids whose `uidgid` key is 1. A
 * `restricted` service, which can change the daemon's code, accepts only root and the daemon's user.
 */
export function mayConnect({ uid, gid }: Credentials, rules: AuthorizationRules, restricted = false): boolean {
  if (uid === 0 || uid === rules.ownUid) return true;
  if (restricted) return false;
  if (gid === 0) return true;
  const keys = [`uid.${uid}`, `config.uid.${uid}`, `gid.${gid}`, `config.gid.${gid}`];
  return keys.some((key) => rules.u8(`uidgid.${key}`) === 1);
}

/**
 * The credentials with which a local process connects: unchanged for an operator, and otherwise with the rules of all sections that
 * name its user or one of its groups. The hub refuses a service that they do not grant. Throws ERR_ACCESS if there is none.
 */
export function authorize(peer: Credentials, rules: AuthorizationRules, restricted = false, service = ''): Credentials {
  const { pid, uid, gid, groups = [] } = peer;
  if (mayConnect(peer, rules, restricted)) return { pid, uid, gid, groups };
  if (restricted) throw new CsError('ERR_ACCESS', "only root and the daemon's user may use this service");
  const isMember = (id: number): boolean => id === gid || groups.includes(id);
  const sections = (rules.sections?.() ?? []).filter(({ uids, gids }) => uids.includes(uid) || gids.some(isMember));
  const grant = [...sections.map(ruleOf), ...(rules.programGrant?.(service, uid) ?? [])];
  if (grant.length === 0)
    throw new CsError('ERR_ACCESS', 'no access section names its user or one of its groups, nor does uidgid');
  return { pid, uid, gid, groups, grant };
}

/** The credentials of a client that has shown a section's token. It counts as the section's first user, if there is one. */
export function tokenCredentials(section: AccessSection): Credentials {
  return { pid: 0, uid: section.uids.find((uid) => uid !== 0) ?? NO_USER, gid: NO_USER, grant: [ruleOf(section)] };
}

function ruleOf({ services, read, write }: AccessRule): AccessRule {
  return { services, read, write };
}
