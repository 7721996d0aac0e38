import { CsError } from '../../base/errors.js';
import { NO_USER, type AccessRule, type Grant } from '../../base/grant.js';
import type { Credentials } from '../../host/contract/client-transport.js';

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
 * Whether a client is an operator: root, the daemon's own user, and effective ids whose `uidgid` key is 1. A `restricted` service, which
 * can change the daemon's code, accepts only root and the daemon's user.
 */
export function mayConnect(peer: Credentials, rules: AuthorizationRules, restricted = false): boolean {
  const { uid, gid } = peer;
  if (uid === 0 || uid === rules.ownUid) return true;
  if (restricted) return false;
  const keys = [`uid.${uid}`, `config.uid.${uid}`, `gid.${gid}`, `config.gid.${gid}`];
  if (keys.some((key) => rules.u8(`uidgid.${key}`) === 1)) return true;
  // Corosync admits group 0. But a container's user has that group by default, and a section is meant to confine its user.
  return gid === 0 && peer.usesStream !== true && sectionsOf(peer, rules).length === 0;
}

function sectionsOf({ uid, gid, groups = [] }: Credentials, rules: AuthorizationRules): AccessSection[] {
  const isMember = (id: number): boolean => id === gid || groups.includes(id);
  return (rules.sections?.() ?? []).filter(({ uids, gids }) => uids.includes(uid) || gids.some(isMember));
}

/**
 * The credentials with which a local process connects: unchanged for an operator, and otherwise with the rules of all sections that
 * name its user or one of its groups. The hub refuses a service that they do not grant. Throws ERR_ACCESS if there is none.
 */
export function authorize(peer: Credentials, rules: AuthorizationRules, restricted = false, service = ''): Credentials {
  const { pid, uid, gid, groups = [], usesStream } = peer;
  const identity = { pid, uid, gid, groups, ...(usesStream && { usesStream }) };
  if (mayConnect(peer, rules, restricted)) return identity;
  if (restricted) throw new CsError('ERR_ACCESS', "only root and the daemon's user may use this service");
  const grant = [...sectionsOf(peer, rules).map(ruleOf), ...(rules.programGrant?.(service, uid) ?? [])];
  if (grant.length === 0)
    throw new CsError('ERR_ACCESS', 'no access section names its user or one of its groups, nor does uidgid');
  return { ...identity, grant };
}

/** The credentials of a client that has shown a section's token. It counts as the section's first user, if there is one. */
export function tokenCredentials(section: AccessSection): Credentials {
  return { pid: 0, uid: section.uids.find((uid) => uid !== 0) ?? NO_USER, gid: NO_USER, grant: [ruleOf(section)] };
}

function ruleOf({ services, read, write }: AccessRule): AccessRule {
  return { services, read, write };
}
